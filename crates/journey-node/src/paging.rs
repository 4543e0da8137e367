//! Pagination: page sizes and page tokens.

use journey_types::{CustomerId, CustomerKey, WorkspaceId};
use prost::Message;

use crate::error::ServerError;
use crate::limits::{PAGE_SIZE_BYTES_MAX, PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX};

/// Items of one answer: as many as were asked for, or as fit into a message that every client
/// takes.
#[derive(Debug)]
pub struct Page<T> {
    items: Vec<T>,
    n_max: usize,
    size_bytes: usize,
    is_full: bool,
}

impl<T: Message> Page<T> {
    /// An empty page for at most `n_max` items.
    pub const fn new(n_max: usize) -> Self {
        Self {
            items: Vec::new(),
            n_max,
            size_bytes: 0,
            is_full: n_max == 0,
        }
    }

    /// Puts an item on the page, and answers whether there was room: what finds none begins the
    /// next page. One item always has room, however large it is.
    pub fn push(&mut self, item: T) -> bool {
        let size_bytes = item.encoded_len();
        self.is_full |=
            !self.items.is_empty() && self.size_bytes + size_bytes > PAGE_SIZE_BYTES_MAX;
        if self.is_full {
            return false;
        }
        self.size_bytes += size_bytes;
        self.items.push(item);
        self.is_full = self.items.len() >= self.n_max;
        true
    }

    /// Ends the page: there is more, and it does not belong here.
    pub const fn end(&mut self) {
        self.is_full = true;
    }

    /// Whether the page accepts no more items.
    pub const fn is_full(&self) -> bool {
        self.is_full
    }

    /// The number of items until the page reaches its count limit.
    pub const fn n_left(&self) -> usize {
        self.n_max.saturating_sub(self.items.len())
    }

    /// The last item, from which the next page token is built.
    pub fn last(&self) -> Option<&T> {
        self.items.last()
    }

    /// Returns the items in the order in which they were added.
    pub fn into_items(self) -> Vec<T> {
        self.items
    }
}

/// The page size asked for; 0 means the default.
///
/// # Errors
/// [`ServerError::Invalid`] above the limit.
pub fn page_size(asked: u32) -> Result<usize, ServerError> {
    match usize::try_from(asked) {
        Ok(0) => Ok(PAGE_SIZE_DEFAULT),
        Ok(size) if size <= PAGE_SIZE_MAX => Ok(size),
        Ok(_) | Err(_) => Err(ServerError::invalid(
            "page_size",
            format!("is {asked}, at most {PAGE_SIZE_MAX} is allowed"),
        )),
    }
}

/// A token out of a partition (or other number) and the last item's name.
pub fn token_text(number: u32, last: &str) -> String {
    format!("{number}:{last}")
}

/// The parts of a token; `None` for the first page.
///
/// # Errors
/// [`ServerError::Invalid`] for a text that this node did not make.
pub fn token_parts(token: &str) -> Result<Option<(u32, String)>, ServerError> {
    if token.is_empty() {
        return Ok(None);
    }
    let parts = token
        .split_once(':')
        .and_then(|(number, last)| Some((number.parse().ok()?, last.to_owned())));
    parts.map(Some).ok_or_else(not_of_this_list)
}

/// The refusal of a token that no page of the list has given.
pub fn not_of_this_list() -> ServerError {
    let text = "is not a page token of this list; leave it empty for the first page";
    ServerError::invalid("page_token", text)
}

/// A customer as a part of a token: the length of its workspace says where that ends.
pub fn token_of_customer(customer: &CustomerKey) -> String {
    let workspace = customer.workspace.as_str();
    format!("{}|{workspace}{}", workspace.len(), customer.customer)
}

/// Parses the output of [`token_of_customer`]. An empty text means the first page.
///
/// # Errors
/// [`ServerError::Invalid`] when the token is malformed.
pub fn customer_of_token(text: &str) -> Result<Option<CustomerKey>, ServerError> {
    if text.is_empty() {
        return Ok(None);
    }
    let bad = || ServerError::invalid("page_token", "is not a page token of this call");
    let (length, names) = text.split_once('|').ok_or_else(bad)?;
    let length = length.parse().map_err(|_| bad())?;
    let (workspace, customer) = names.split_at_checked(length).ok_or_else(bad)?;
    let workspace = WorkspaceId::new(workspace).map_err(|_| bad())?;
    let customer = CustomerId::new(customer).map_err(|_| bad())?;
    Ok(Some(CustomerKey {
        workspace,
        customer,
    }))
}

#[cfg(test)]
mod tests;
