//! The name and the identifiers by which pages show a customer.

use journey_client::read_map;
use journey_client::wire::Customer;
use journey_model::Normaliser;

use crate::widgets::format::identifier;

/// The customer's name and email address or phone number, if the traits contain them.
pub(super) fn name_and_address(customer: &Customer) -> (Option<String>, Option<String>) {
    let traits = read_map(customer.traits.clone(), &customer.traits_json).unwrap_or_default();
    let address = ["email", "phone"]
        .iter()
        .find_map(|it| Normaliser::text_of(traits.get(*it)?));
    (Normaliser::display_name(&traits), address)
}

/// The customer's name, or else an address, or else the id.
pub(super) fn name(customer: &Customer) -> String {
    let (name, address) = name_and_address(customer);
    name.or(address)
        .unwrap_or_else(|| identifier(&customer.customer_id))
}

/// The customer's id and all merged identifiers.
pub(super) fn identifiers(customer: &Customer) -> Vec<String> {
    let ids = std::iter::once(&customer.customer_id).chain(&customer.identifiers);
    ids.map(|id| identifier(id)).collect()
}
