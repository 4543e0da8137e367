//! Reads a `public_reason`.

use journey_content::PUBLIC_REASON;

use super::PUBLIC_REASON_SIZE_BYTES_MAX;
use crate::document::localized_text::LocalizedText;
use crate::document::localized_text::read::LocalizedField;
use crate::reader::Reader;
use crate::yaml::Node;

/// Reads a text, or a map from locales to texts.
pub(crate) fn read_public_reason(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<LocalizedText> {
    let field = LocalizedField {
        name: PUBLIC_REASON,
        size_bytes_max: PUBLIC_REASON_SIZE_BYTES_MAX,
    };
    field.read(reader, node)
}
