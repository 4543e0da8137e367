//! An attribute that shortens the compile time of `#[async_trait]` implementations.

use proc_macro::TokenStream;
use quote::ToTokens as _;
use syn::visit_mut::VisitMut;
use syn::{ImplItem, ItemImpl, Lifetime, Signature, parse_macro_input, parse_quote};

/// Removes the lifetime bounds that `#[async_trait]` adds to the methods of an `impl` block. Place
/// it below `#[async_trait]`.
///
/// In a function with a bound such as `'life0: 'async_trait`, rustc does not use its global trait
/// cache. To prove that the future is `Send`, it then visits every type that the future can reach,
/// again for each nested type and each method. That takes seconds for a method that borrows a
/// large structure.
///
/// This attribute gives every borrowed argument the lifetime of the future, so the bounds are not
/// needed. The method still satisfies the trait, and its body is unchanged.
#[proc_macro_attribute]
pub fn without_lifetime_bounds(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    let mut block = parse_macro_input!(item as ItemImpl);
    for item in &mut block.items {
        let ImplItem::Fn(method) = item else { continue };
        if let Some(keyword) = method.sig.asyncness {
            let message = "place `#[without_lifetime_bounds]` below `#[async_trait]`";
            let error = syn::Error::new_spanned(keyword, message);
            return error.into_compile_error().into();
        }
        remove_bounds(&mut method.sig);
    }
    block.into_token_stream().into()
}

fn remove_bounds(signature: &mut Signature) {
    let parameters = signature.generics.lifetimes();
    let lifetimes: Vec<_> = parameters.map(|it| it.lifetime.clone()).collect();
    if !lifetimes.iter().any(|it| it.ident == "async_trait") {
        return;
    }
    for input in &mut signature.inputs {
        UseFutureLifetime(&lifetimes).visit_fn_arg_mut(input);
    }
    // The empty bounds keep the lifetimes early-bound, as they are in the trait.
    signature.generics.where_clause = Some(parse_quote!(where #(#lifetimes:),*));
}

/// Replaces each of these lifetimes with the lifetime of the future.
struct UseFutureLifetime<'a>(&'a [Lifetime]);

impl VisitMut for UseFutureLifetime<'_> {
    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if self.0.contains(lifetime) {
            *lifetime = parse_quote!('async_trait);
        }
    }
}
