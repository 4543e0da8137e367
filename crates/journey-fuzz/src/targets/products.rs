//! Short documents that expand to the product of two sizes.

use journey_model::Source;

use super::template::check_and_render;
use crate::target::Target;

/// The first byte of an input selects a product. The next two scale its factors.
#[derive(Debug)]
pub(crate) struct Products;

/// The largest value of each factor, and the function that writes the files.
type Product = (usize, usize, fn(usize, usize) -> Vec<String>);

const PRODUCTS: [Product; 14] = [
    // Aliases of a text, nested anchors, and aliases in many files.
    (100_000, 50_000, |size, n| {
        vec![format!(
            "a: &a {}\nb: [{}]",
            "x".repeat(size),
            "*a,".repeat(n)
        )]
    }),
    (60, 50_000, |depth, n| {
        let items = "1,".repeat(n);
        vec![format!(
            "{}{items}{}",
            "&a [".repeat(depth),
            "]".repeat(depth)
        )]
    }),
    (400, 1_000, |n, n_files| {
        let (items, aliases) = ("1,".repeat(n), "*a,".repeat(n));
        vec![format!("content: a\nb: &a [{items}]\nc: [{aliases}]"); n_files]
    }),
    // Errors on one long line, and a misspelling of a long name.
    (200_000, 1_000, |size, n| {
        vec![format!("[{}{}]", "*a,".repeat(n), "x".repeat(size))]
    }),
    (30_000, 30_000, |declared, size| {
        let schema = format!(
            "schema: a\ntraits:\n  ? {}\n  : string\n",
            "a".repeat(declared)
        );
        let content = content("body", "Hi") + &format!("traits: [{}]", "b".repeat(size));
        vec![schema, content]
    }),
    // Partials in partials, in many texts of many variants.
    (2_000, 100, |size, n_variants| {
        let partials = format!(
            "partial: a\nbody: {}\n---\npartial: b\nbody: {:?}",
            "x".repeat(size),
            "{% include 'a' %}".repeat(30)
        );
        let texts = "\"{% include 'b' %}\",".repeat(500);
        let variant = |n| format!("- {{ channel: c{n}, request: {{ json: *a }} }}\n");
        let first = format!("- {{ channel: a, request: {{ json: &a [{texts}] }} }}\n");
        let others = numbered(n_variants.saturating_sub(1), variant);
        vec![partials, format!("content: a\nvariants:\n{first}{others}")]
    }),
    (50, 20_000, |n_tags, n_layouts| {
        let html = format!("{{{{ content }}}}{}", "{{subject}}".repeat(n_tags / 10));
        vec![numbered(n_layouts, |n| {
            format!("---\nlayout: l{n}\nhtml: '{html}'\n")
        })]
    }),
    // Shared documents in many workspaces.
    (700, 700, |n_shared, n_workspaces| {
        let variants = "variants: [{ channel: sms, body: a }]";
        let own = |n| format!("---\ncontent: o{n}\nworkspace: w{n}\n{variants}\n");
        let shared = |n| format!("---\ncontent: s{n}\n{variants}\n");
        vec![numbered(n_shared, shared), numbered(n_workspaces, own)]
    }),
    (12, 200, |n_letters, n_patterns| {
        let pattern = format!("customer.id.matches(r'\\w{{{}}}')||", n_letters / 2);
        let when = pattern.repeat(n_patterns / 2) + "true";
        vec![numbered(4, |n| {
            format!("---\nsegment: s{n}\nwhen: {when:?}\n")
        })]
    }),
    // Values that are joined and split, in a layout, which a check renders.
    (250, 60, |size, n| {
        let (text, joined) = ("x".repeat(size), "a~".repeat(n));
        let html = format!(
            "{{{{ content }}}}{{% for a in ['{text}'|replace('x','{text}')] %}}\
             {{{{ ({joined}a)|split('')|length }}}}{{% endfor %}}"
        );
        vec![format!("layout: a\nhtml: {html:?}")]
    }),
    // MJML defaults, a carousel, Markdown tables, and a value in many slots.
    (30_000, 3_000, |size, n| {
        let all = format!("<mj-all color='{}'/>", "x".repeat(size));
        let head = format!("<mj-head><mj-attributes>{all}</mj-attributes></mj-head>");
        let body = format!("<mj-body>{}</mj-body>", "<mj-text/>".repeat(n));
        vec![content("mjml", &format!("<mjml>{head}{body}</mjml>"))]
    }),
    (2_500, 1, |n, _| {
        let images = "<mj-carousel-image/>".repeat(n);
        vec![content(
            "mjml",
            &format!("<mj-carousel>{images}</mj-carousel>"),
        )]
    }),
    (500, 20, |n, n_tables| {
        let rows = [
            "|a".repeat(n),
            "|-".repeat(n),
            "a\n".repeat(n),
            String::new(),
        ];
        vec![content("markdown", &rows.join("\n").repeat(n_tables))]
    }),
    (170, 4_000, |size, n| {
        let value = format!("{{{{ '{0}'|replace('x','{0}') }}}}", "x".repeat(size));
        vec![content("markdown", &(value + &"zqslot0z".repeat(n)))]
    }),
];

fn content(field: &str, template: &str) -> String {
    format!("content: a\nvariants: [{{ channel: email, {field}: {template:?} }}]\n")
}

fn numbered(n: usize, item: impl Fn(usize) -> String) -> String {
    (0..n).map(item).collect()
}

impl Target for Products {
    fn name(&self) -> &'static str {
        "products"
    }

    fn about(&self) -> &'static str {
        "aliases, partials, patterns and defaults that multiply a document"
    }

    /// Each product at its largest, and at a size that is mostly accepted.
    fn seeds(&self) -> Vec<Vec<u8>> {
        let products = (0..).zip(&PRODUCTS);
        let seeds = products.flat_map(|(n, _)| [vec![n, 255, 255], vec![n, 40, 10]]);
        seeds.collect()
    }

    fn size_bytes_max(&self) -> usize {
        3
    }

    fn run(&self, input: &[u8]) -> u64 {
        let [product, first, second] = *input else {
            return 0;
        };
        let (first_max, second_max, write) = PRODUCTS[usize::from(product) % PRODUCTS.len()];
        let scaled = |max: usize, share: u8| max * usize::from(share) / 255;
        let files = write(scaled(first_max, first), scaled(second_max, second));
        let files = files.into_iter().map(|text| Source::new("a.yaml", text));
        check_and_render(&files.collect::<Vec<_>>())
    }
}
