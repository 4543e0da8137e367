//! Redacts panic messages that may contain personal data.

use std::any::Any;

/// Returns the panic message if it is a static string. A formatted message may contain customer
/// data, so a placeholder is returned instead.
#[must_use]
pub fn panic_words(panic: &(dyn Any + Send)) -> &'static str {
    panic
        .downcast_ref::<&'static str>()
        .copied()
        .unwrap_or("its text may name a customer and is logged at level debug")
}

#[cfg(test)]
mod tests;
