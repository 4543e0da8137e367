//! The providers that the console offers, and the fields of each one's form.

use std::collections::BTreeMap;

/// A provider. Its fields are keys of a stored connector.
pub(super) struct Preset {
    /// Also the suggested name of the connector.
    pub(super) id: &'static str,
    pub(super) title: &'static str,
    pub(super) summary: &'static str,
    pub(super) kind: &'static str,
    /// The value of the key `provider`, or empty.
    pub(super) provider: &'static str,
    pub(super) fields: &'static [Field],
}

#[derive(Clone, Copy)]
pub(super) struct Field {
    pub(super) key: &'static str,
    pub(super) label: &'static str,
    pub(super) hint: &'static str,
    pub(super) control: Control,
    pub(super) is_required: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Control {
    Text,
    Secret,
    /// Values with their labels. The empty value is the key's default.
    Choice(&'static [(&'static str, &'static str)]),
}

impl Preset {
    /// The preset whose form edits these settings.
    pub(super) fn of(settings: &BTreeMap<String, String>) -> Option<&'static Self> {
        let value = |key: &str| settings.get(key).map_or("", String::as_str);
        let mut of_kind = PRESETS.iter().filter(|it| it.kind == value("kind"));
        of_kind.find(|it| it.kind != "smtp" || it.provider == value("provider"))
    }

    pub(super) fn is_email(&self) -> bool {
        ["smtp", "ses"].contains(&self.kind)
    }

    /// The fields that most people leave empty.
    pub(super) fn advanced_fields(&self) -> &'static [Field] {
        if self.is_email() {
            &[CHANNELS, WORKSPACE, RATE, RETURN_PATH, DKIM_SELECTOR]
        } else {
            &[CHANNELS, WORKSPACE, RATE]
        }
    }

    pub(super) fn all_fields(&self) -> impl Iterator<Item = &'static Field> + use<> {
        self.fields.iter().chain(self.advanced_fields())
    }
}

impl Field {
    const fn optional(mut self) -> Self {
        self.is_required = false;
        self
    }

    const fn of(mut self, control: Control) -> Self {
        self.control = control;
        self
    }
}

const fn text(key: &'static str, label: &'static str, hint: &'static str) -> Field {
    Field {
        key,
        label,
        hint,
        control: Control::Text,
        is_required: true,
    }
}

const fn secret(key: &'static str, label: &'static str, hint: &'static str) -> Field {
    text(key, label, hint).of(Control::Secret)
}

const fn receipt_secret(hint: &'static str) -> Field {
    secret("receipts.secret", "Receipt secret", hint).optional()
}

const CHANNELS: Field = text(
    "channels",
    "Channels",
    "The channels to deliver, separated by commas. Leave empty for the provider's usual channel.",
)
.optional();
const WORKSPACE: Field = text(
    "workspace",
    "Workspace",
    "Leave empty for the default workspace.",
)
.optional();
const RATE: Field = text(
    "rate",
    "Rate limit",
    "The limit on each node, such as 50/s or 1000/h.",
)
.optional();
const RETURN_PATH: Field = text(
    "return-path",
    "Bounce address",
    "Leave empty for the From address.",
)
.optional();
const DKIM_SELECTOR: Field = text(
    "dkim-selector",
    "DKIM selector",
    "The domain check looks up this selector.",
)
.optional();
const FROM: Field = text(
    "from",
    "From address",
    "Such as Corner shop <hello@shop.example>. A brand or a message can override it.",
);
const USER: Field = text("user", "User name", "");
const PASSWORD: Field = secret("password", "Password", "");
const MAILBOX: Field = text(
    "user",
    "Mailbox",
    "The email address of the account that sends.",
);
const AWS_REGION: Field = text("region", "Region", "Such as eu-west-1.");
const CONFIGURATION_SET: Field = text(
    "configuration-set",
    "Configuration set",
    "The set that publishes receipts to the SNS topic.",
)
.optional();
const SNS_TOPIC: Field = text(
    "receipts.topic",
    "Receipt topic",
    "The ARN of the SNS topic. Save it before you subscribe the receipt URL.",
)
.optional();
const URL: Field = secret(
    "url",
    "URL",
    "A URL can contain a secret, so only its host is shown later.",
);
const NETWORK: Field = text("allow-private", "Network", "").of(Control::Choice(&[
    ("", "Public addresses only"),
    ("true", "Also private addresses"),
]));
const TLS: Field = text("tls", "Encryption", "").of(Control::Choice(&[
    ("", "STARTTLS (port 587)"),
    ("implicit", "TLS (port 465)"),
    ("none", "None (private network only)"),
]));
const VAPID_KEY: Field = secret(
    "vapid-key",
    "VAPID key",
    "The JSON of a key pair. Without one, a key is generated. A new key ends all subscriptions.",
)
.optional();

#[rustfmt::skip]
pub(super) const PRESETS: &[Preset] = &[
    Preset {
        id: "smtp", title: "SMTP server", kind: "smtp", provider: "",
        summary: "Any mail server or email provider.",
        fields: &[
            text("server", "Server", "A host or host:port, such as smtp.example.com:587."),
            TLS,
            USER.optional(), PASSWORD.optional(), FROM,
        ],
    },
    Preset {
        id: "ses", title: "Amazon SES", kind: "ses", provider: "",
        summary: "Sends over HTTPS with an access key.",
        fields: &[
            AWS_REGION,
            text("access-key-id", "Access key ID", "Allow the actions ses:SendEmail and ses:SendRawEmail."),
            secret("secret-access-key", "Secret access key", ""),
            FROM, CONFIGURATION_SET, SNS_TOPIC,
        ],
    },
    Preset {
        id: "ses_smtp", title: "Amazon SES (SMTP)", kind: "smtp", provider: "ses",
        summary: "Uses the SMTP credentials of a region.",
        fields: &[
            AWS_REGION, USER, PASSWORD, FROM, CONFIGURATION_SET, SNS_TOPIC,
        ],
    },
    Preset {
        id: "sendgrid", title: "SendGrid", kind: "smtp", provider: "sendgrid",
        summary: "Uses an API key.",
        fields: &[
            secret("password", "API key", "It needs the Mail Send permission."),
            FROM,
            receipt_secret("The verification key of the signed event webhook. You can add it later."),
        ],
    },
    Preset {
        id: "postmark", title: "Postmark", kind: "smtp", provider: "postmark",
        summary: "Uses a server API token.",
        fields: &[
            secret("password", "Server API token", "Enable SMTP for the server."),
            FROM,
            receipt_secret("Make up 32 random letters and digits, and append them to the receipt URL after a slash."),
        ],
    },
    Preset {
        id: "mailgun", title: "Mailgun", kind: "smtp", provider: "mailgun",
        summary: "Uses the SMTP credentials of a domain.",
        fields: &[
            text("region", "Region", "").of(Control::Choice(&[("", "US"), ("eu", "EU")])),
            USER, PASSWORD, FROM,
            receipt_secret("The webhook signing key. You can add it later."),
        ],
    },
    Preset {
        id: "resend", title: "Resend", kind: "smtp", provider: "resend",
        summary: "Uses an API key.",
        fields: &[
            secret("password", "API key", "It needs sending access."),
            FROM,
            receipt_secret("The signing secret of the webhook, which starts with whsec_. You can add it later."),
        ],
    },
    Preset {
        id: "microsoft_365", title: "Microsoft 365", kind: "smtp", provider: "microsoft-365",
        summary: "Uses OAuth. Low daily limits.",
        fields: &[
            MAILBOX,
            text("oauth.tenant", "Tenant ID", ""),
            text("oauth.client-id", "Client ID", "An Entra application with the permission SMTP.SendAsApp."),
            secret("oauth.client-secret", "Client secret", ""),
            FROM,
        ],
    },
    Preset {
        id: "gmail", title: "Gmail", kind: "smtp", provider: "gmail",
        summary: "Uses an app password. Low daily limits.",
        fields: &[
            MAILBOX, secret("password", "App password", ""), FROM,
        ],
    },
    Preset {
        id: "twilio", title: "Twilio", kind: "twilio", provider: "",
        summary: "SMS and WhatsApp.",
        fields: &[
            text("account-sid", "Account SID", ""),
            secret("auth-token", "Auth token", ""),
            text("from", "Sender", "A phone number. Required without a messaging service.").optional(),
            text("messaging-service-sid", "Messaging service SID", "").optional(),
        ],
    },
    Preset {
        id: "firebase", title: "Firebase", kind: "fcm", provider: "",
        summary: "Push notifications for mobile apps.",
        fields: &[
            secret("service-account", "Service account key", "Paste the content of the JSON key file."),
        ],
    },
    Preset {
        id: "web_push", title: "Web Push", kind: "web-push", provider: "",
        summary: "Push notifications for browsers.",
        fields: &[
            text("subject", "Contact URL", "Push services reach you here, such as mailto:ops@shop.example."),
            VAPID_KEY,
        ],
    },
    Preset {
        id: "webhook", title: "Webhook", kind: "webhook", provider: "",
        summary: "Posts signed JSON to your service.",
        fields: &[
            URL, secret("secret", "Signing secret", "At least 16 characters."), NETWORK,
        ],
    },
    Preset {
        id: "api", title: "HTTP API", kind: "http", provider: "",
        summary: "Sends the requests that journeys define.",
        fields: &[
            URL, secret("token", "Bearer token", "").optional(), NETWORK,
        ],
    },
    Preset {
        id: "llm", title: "OpenAI-compatible API", kind: "openai", provider: "",
        summary: "Scores the sentiment of texts.",
        fields: &[
            URL, text("model", "Model", ""), secret("api-key", "API key", "").optional(), NETWORK,
        ],
    },
];
