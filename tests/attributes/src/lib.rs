//! Attributes that replace `#[test]` where a test needs an image or a cluster. Without it the test is ignored, and says what prepares it.
//!
//! A test with a parameter runs in the function that is named like its attribute, and gets its fixture from there.

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::quote;
use syn::{ItemFn, parse_macro_input};

/// A test of `tests/faults`. `#[fault(NAME)]` runs it in the function `NAME` instead of `fault`.
#[proc_macro_attribute]
pub fn fault(runner: TokenStream, item: TokenStream) -> TokenStream {
    let reason = "TEST_IMAGE is not set: `cargo xtask faults` prepares it";
    let function = parse_macro_input!(item as ItemFn);
    let runner = if runner.is_empty() {
        quote!(fault)
    } else {
        runner.into()
    };
    test(function, &quote!(image), reason, &runner)
}

/// A test of `tests/image`.
#[proc_macro_attribute]
pub fn contract(_: TokenStream, item: TokenStream) -> TokenStream {
    let reason = "TEST_IMAGE is not set: `cargo xtask image contract` prepares it";
    let function = parse_macro_input!(item as ItemFn);
    test(function, &quote!(image), reason, &quote!(contract))
}

/// A test of `tests/e2e`.
#[proc_macro_attribute]
pub fn scenario(_: TokenStream, item: TokenStream) -> TokenStream {
    let reason = "TEST_CLUSTER is not set: `cargo xtask e2e` prepares it";
    let function = parse_macro_input!(item as ItemFn);
    test(function, &quote!(cluster), reason, &quote!(scenario))
}

/// A test of `tests/docker`.
#[proc_macro_attribute]
pub fn docker(_: TokenStream, item: TokenStream) -> TokenStream {
    let reason = "TEST_DOCKER is not set: `cargo xtask docker` prepares it";
    let function = parse_macro_input!(item as ItemFn);
    test(function, &quote!(docker), reason, &quote!(docker))
}

/// `cfg` is one of `tests/support/prepared.rs`.
fn test(function: ItemFn, cfg: &Tokens, reason: &str, runner: &Tokens) -> TokenStream {
    let ItemFn {
        attrs, sig, block, ..
    } = function;
    let name = sig.ident;
    let fixture = sig.inputs;
    let result = sig.output;
    let body = if fixture.is_empty() {
        quote!(#block)
    } else {
        quote!({ #runner(#name, |#fixture| #block) })
    };
    quote! {
        #(#attrs)*
        #[test]
        #[cfg_attr(not(#cfg), ignore = #reason)]
        fn #name() #result #body
    }
    .into()
}
