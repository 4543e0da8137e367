// Unit tests of the visual editor's MJML parser. Run them with `node --test` and this file's path.

import assert from "node:assert/strict";
import { test } from "node:test";

import {
  IMAGE_PLACEHOLDER, attributesOf, decode, descendants, effectiveAttributes, encode, parse, splitTags, tokenize, withAttributes,
} from "../../../../crates/journey-console/src/shell/assets/scripts/email/parse.js";

// The parser leaves entities to the browser. Node.js has no `DOMParser`, so this one knows those that `encode` writes.
const ENTITIES = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&nbsp;": "\u00a0", "&#123;": "{" };
globalThis.DOMParser = class {
  parseFromString = (html) => ({ body: { textContent: html.replace("<pre>", "").replace(/&.*;/, (it) => ENTITIES[it] ?? it) } });
};

const column = (blocks) => `<mj-section><mj-column>${blocks}</mj-column></mj-section>`;
const columnOf = (blocks) => parse(column(blocks)).body.children[0].children[0];
const namesOf = (node) => node.children.map((it) => it.name);

test("a template tag ends at its own delimiter", () => {
  for (const tag of [
    "{{ a }}", '{{ "}}" }}', String.raw`{{ 'it\'s }}' }}`, '{{ {"a": {"b": 1}} }}', '{%- if a == "%}" -%}', "{# {{ a #}",
    "{% raw %}{{ a {% endraw %}",
  ]) assert.deepEqual(splitTags(`x${tag}y`), ["x", tag, "y"]);
});

test("an unclosed tag and minified CSS are text", () => {
  for (const text of ["{{ a", '{{ "a }}', "{% if", "{# a", "@media x{#main{color:red}} #}"]) assert.deepEqual(splitTags(text), [text]);
});

test("the tokens of any text cover it exactly", () => {
  const pieces = ["<", ">", "<a", "</a>", "<br/>", '"', "'", "{{", "}}", "{%", "%}", "{#", "#}", "<!--", "-->", " b=", "😀", "\n"];
  let seed = 1;
  const piece = () => pieces[(seed = (seed * 48_271) % 2_147_483_647) % pieces.length];
  for (let round = 0; round < 2000; round++) {
    const source = Array.from({ length: 12 }, piece).join("");
    assert.equal(tokenize(source).map((it) => it.text).join(""), source);
    assert.equal(splitTags(source).join(""), source);
  }
});

test("markup inside a template tag or an attribute is no element", () => {
  const types = tokenize('<A title="a > b" href="{{ "<i>" }}">{{ "</a>" }}<!-- <b> --></a>').map((it) => [it.type, it.name]);
  assert.deepEqual(types, [["open", "a"], ["template", undefined], ["comment", undefined], ["close", "a"]]);
});

test("typed text is escaped, except its template tags", () => {
  const text = '<b> & "\u00a0" {{ 1 < 2 }} {% open';
  assert.equal(encode(text), '&lt;b&gt; &amp; "&nbsp;" {{ 1 < 2 }} &#123;% open');
  for (const isAttribute of [false, true]) assert.equal(decode(encode(text, { isAttribute })), text);
});

test("a change of attributes keeps the text of the others", () => {
  const tag = `<mj-image  src='a.png'\n  alt="{{ a | d("b") }}" width=10 />`;
  assert.deepEqual(attributesOf(tag), { src: "a.png", alt: '{{ a | d("b") }}', width: "10" });
  assert.equal(
    withAttributes(tag, { src: '"$&"', width: undefined, href: "?a&b", height: undefined }),
    `<mj-image  src="&quot;$&amp;&quot;"\n  alt="{{ a | d("b") }}" href="?a&amp;b" />`,
  );
});

test("each node has its range, its path and its parent", () => {
  const source = `<mjml><mj-body>\n${column("<!-- a --><mj-text>A <b>b</b></mj-text> {# b #} <mj-divider />")}</mj-body></mjml>`;
  const nodes = descendants(parse(source).body);
  assert.deepEqual(nodes.map((it) => it.path), [[], [0], [0, 0], [0, 0, 0], [0, 0, 1]]);
  assert.deepEqual(nodes.slice(3).map((it) => source.slice(it.from, it.to)), ["<mj-text>A <b>b</b></mj-text>", "<mj-divider />"]);
  assert.equal(nodes[3].inner, "A <b>b</b>");
  assert.equal(nodes[3].parent, nodes[2]);
  assert.deepEqual(namesOf(columnOf(IMAGE_PLACEHOLDER)), ["#image"]);
});

test("an `if` around one element is its condition", () => {
  const block = '{%- if "vip" in customer.segments -%} <mj-text>A</mj-text> {% endif %}';
  const [node] = columnOf(block).children;
  assert.equal(node.condition.expression, '"vip" in customer.segments');
  assert.equal(column(block).slice(node.from, node.to), block);
  assert.equal(column(block).slice(node.start, node.end), "<mj-text>A</mj-text>");
});

test("any other statement is one block of code", () => {
  for (const block of [
    "{% for a in b %}<mj-divider />{% endfor %}",
    "{% if a %}<mj-divider />{% else %}<mj-spacer />{% endif %}",
    "{% if a %}<mj-divider /><mj-spacer />{% endif %}",
    "{% if a %}{% if b %}<mj-divider />{% endif %}{% endif %}",
    "{% set a %}b{% endset %}",
    "{% set a = 1 %}",
  ]) {
    const found = columnOf(block).children.map((it) => [it.name, column(block).slice(it.from, it.to)]);
    assert.deepEqual(found, [["#code", block]]);
  }
});

test("a container whose statement ends elsewhere has no children", () => {
  const section = parse("<mj-section><mj-column>{% if a %}</mj-column><mj-column>{% endif %}</mj-column></mj-section>").body.children[0];
  assert.deepEqual(section.children.map((it) => it.children), [undefined, undefined]);
});

test("a broken structure is an error that names the cause", () => {
  for (const [source, message] of [
    ["<mj-section><mj-column></mj-column>", /<mj-section> is not closed/],
    ["</mj-text>", /<\/mj-text> has no opening tag/],
    ["<mjml><mj-head /></mjml>", /body is missing/],
    ["{% if a %}<mj-section />", /statement reaches beyond/],
  ]) assert.throws(() => parse(source), { name: "SyntaxError", message });
});

test("own attributes override a class, the element's defaults and `mj-all`", () => {
  const defaults = '<mj-class name="big" c="class" d="class" /><mj-text b="text" c="text" /><mj-all a="all" b="all" /><mj-image a="image" />';
  const tree = parse(`<mjml><mj-head><mj-attributes>${defaults}</mj-attributes></mj-head><mj-body><mj-text mj-class="x big" d="own" /></mj-body></mjml>`);
  const { a, b, c, d } = effectiveAttributes(tree, tree.body.children[0]);
  assert.deepEqual([a, b, c, d], ["all", "text", "class", "own"]);
});
