//! The examples that send an event with a write key.

use journey_client::wire::WriteKey;

use super::is_browser;

/// The name and the code of each SDK that works with a browser key.
const BROWSER_SDKS: &[(&str, &str)] = &[
    (
        "Segment for the web",
        "// npm install @segment/analytics-next
import { AnalyticsBrowser } from '@segment/analytics-next';

const analytics = AnalyticsBrowser.load({ writeKey: '{key}', cdnURL: '{url}' });
analytics.track('Test Event');",
    ),
    (
        "RudderStack for the web",
        "// npm install @rudderstack/analytics-js
import { RudderAnalytics } from '@rudderstack/analytics-js/bundled';

const analytics = new RudderAnalytics();
analytics.load('{key}', '{url}', { configUrl: '{url}' });
analytics.track('Test Event');",
    ),
];

const SERVER_SDKS: &[(&str, &str)] = &[
    (
        "Segment for Node.js",
        "// npm install @segment/analytics-node
import { Analytics } from '@segment/analytics-node';

const analytics = new Analytics({ writeKey: '{key}', host: '{url}' });
analytics.track({ userId: 'test-user', event: 'Test Event' });
await analytics.flush();",
    ),
    (
        "Segment for Python",
        "# pip install segment-analytics-python
from segment.analytics import Client

analytics = Client('{key}', host='{url}')
analytics.track('test-user', 'Test Event')
analytics.flush()",
    ),
    (
        "RudderStack for Node.js",
        "// npm install @rudderstack/rudder-sdk-node
import Analytics from '@rudderstack/rudder-sdk-node';

const analytics = new Analytics('{key}', { dataPlaneUrl: '{url}' });
analytics.track({ userId: 'test-user', event: 'Test Event' });
await analytics.flush();",
    ),
    (
        "RudderStack for Python",
        "# pip install rudder-sdk-python
from rudderstack.analytics import Client

analytics = Client('{key}', host='{url}')
analytics.track('test-user', 'Test Event')
analytics.flush()",
    ),
];

/// The name and the code of each SDK that fits the key's scope. `text` is the key itself.
pub(super) fn sdks(
    key: &WriteKey,
    text: &str,
    url: &str,
) -> impl Iterator<Item = (&'static str, String)> {
    let sdks = if is_browser(key) {
        BROWSER_SDKS
    } else {
        SERVER_SDKS
    };
    sdks.iter()
        .map(move |(name, code)| (*name, code.replace("{key}", text).replace("{url}", url)))
}

/// A command that the key may send. A browser key cannot name a `userId`, and the public listener
/// needs one of its origins.
pub(super) fn curl(key: &WriteKey, text: &str, url: &str, needs_origin: bool) -> String {
    let origin = key.origins.first().filter(|_| needs_origin);
    let origin = origin.map(|it| format!("  -H 'Origin: {}' \\\n", it.replace('*', "www")));
    let origin = origin.unwrap_or_default();
    let customer = if is_browser(key) {
        r#""anonymousId": "test-visitor""#
    } else {
        r#""userId": "test-user""#
    };
    let body = format!(r#"{{{customer}, "event": "Test Event"}}"#);
    format!(
        "curl '{url}/v1/track' \\\n  -H 'Authorization: Bearer {text}' \\\n{origin}  -d '{body}'"
    )
}
