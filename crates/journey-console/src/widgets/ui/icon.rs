//! Line icons, as inline SVG in the color of the surrounding text.

use maud::{Html, html};

/// Defines [`Icon`] with the SVG path of each icon, on a grid of 24 by 24.
macro_rules! icons {
    ($($name:ident $path:literal)*) => {
        /// An icon.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Icon { $($name),* }

        impl Icon {
            const fn path(self) -> &'static str {
                match self { $(Self::$name => $path),* }
            }
        }
    };
}

icons! {
    Home "M4 11l8-7 8 7M6 9.5V20h4.5v-6h3v6H18V9.5"
    Journey "M3.5 18a2.5 2.5 0 105 0 2.5 2.5 0 10-5 0M15.5 6a2.5 2.5 0 105 0 2.5 2.5 0 10-5 0M8.5 18c6 0 1-12 7-12"
    Broadcast "M4 9.5v5h4l9 4.5V5L8 9.5zM8 14.5l1 5.5M20 10v4"
    Mail "M3.5 6h17v12.5h-17zM3.5 7l8.5 6.5L20.5 7"
    Edit "M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5"
    Map "M3.5 6.5L9 4l6 2.5L20.5 4v13.5L15 20l-6-2.5L3.5 20zM9 4v13.5M15 6.5V20"
    Search "M4 10.5a6.5 6.5 0 1013 0 6.5 6.5 0 10-13 0M15.2 15.2L20 20"
    Person "M8 8a4 4 0 108 0 4 4 0 10-8 0M4.5 20.5c.5-7 14.5-7 15 0"
    Filter "M4 5h16l-6 7.5V18l-4 2v-7.5z"
    Upload "M12 15V4M7.5 8.5L12 4l4.5 4.5M4.5 15v5h15v-5"
    Bolt "M13.5 3L5 13.5h6L10.5 21 19 10.5h-6z"
    Task "M4.5 4.5h15v15h-15zM8.5 12l2.5 2.5 4.5-5"
    Sliders "M4 7h16M4 17h16M9 4v6M15 14v6"
    Shield "M12 3.5l7.5 2.5v6c0 4.5-4 7.5-7.5 8.5C8.5 19.5 4.5 16.5 4.5 12V6z"
    Send "M20.5 3.5l-17 7 7 3 3 7zM20.5 3.5l-10 10"
    Plug "M9 3v5M15 3v5M6 8h12v3a6 6 0 01-12 0zM12 17v4"
    Warning "M12 4l9 15.5H3zM12 10v4M12 16.8v.1"
    Server "M4 4.5h16V11H4zM4 13h16v6.5H4zM7.5 7.8h.1M7.5 16.2h.1"
    Archive "M3.5 4.5h17V9h-17zM5 9v11h14V9M10 13h4"
    Key "M3.5 16a4.5 4.5 0 109 0 4.5 4.5 0 10-9 0M11.2 12.8L20 4M16.5 7.5l3 3"
    List "M9 6h11M9 12h11M9 18h11M4.5 6h.1M4.5 12h.1M4.5 18h.1"
    Clock "M3.5 12a8.5 8.5 0 1017 0 8.5 8.5 0 10-17 0M12 7.5V12l3 2"
    Hourglass "M6 3.5h12M6 20.5h12M7.5 3.5c0 9 9 8 9 17M16.5 3.5c0 9-9 8-9 17"
    Branch "M12 3.5V11M12 11l-6.5 5v4.5M12 11l6.5 5v4.5"
    Flask "M9 3.5h6M10 3.5v6l-5.5 11h15L14 9.5v-6M7.5 15h9"
    Spark "M12 3.5l2.2 6.3 6.3 2.2-6.3 2.2-2.2 6.3-2.2-6.3L3.5 12l6.3-2.2z"
    Parallel "M7 4v16M17 4v16M4 17l3 3 3-3M14 17l3 3 3-3"
    Code "M8.5 7l-5 5 5 5M15.5 7l5 5-5 5"
    Question "M8.5 9a3.5 3.5 0 116 2.4C13.3 12.5 12 13 12 15M12 19v.1"
    Flag "M5.5 21V4M5.5 4.5h13l-3 4.5 3 4.5h-13"
    Plus "M12 5v14M5 12h14"
    Check "M5 12.5l4.5 4.5L19 7.5"
    Close "M6 6l12 12M18 6L6 18"
    Trash "M4.5 7h15M9.5 7V4h5v3M6.5 7l1 13h9l1-13"
    Undo "M8.5 4.5L4 9l4.5 4.5M4 9h10.5a5.25 5.25 0 010 10.5H10"
    Redo "M15.5 4.5L20 9l-4.5 4.5M20 9H9.5a5.25 5.25 0 000 10.5H14"
    Pause "M8.5 5v14M15.5 5v14"
    Play "M7 4.5L19 12 7 19.5z"
    Lock "M5.5 11h13v9h-13zM8.5 11V7.5a3.5 3.5 0 017 0V11"
    Menu "M4 6.5h16M4 12h16M4 17.5h16"
}

impl Icon {
    /// The icon of a step type, or of `trigger` or `end`.
    pub(crate) fn of_step(kind: &str) -> Self {
        match kind {
            "trigger" | "emit" => Self::Bolt,
            "message" => Self::Mail,
            "delay" => Self::Clock,
            "wait_until" | "await_journey" => Self::Hourglass,
            "split" => Self::Branch,
            "experiment" => Self::Flask,
            "decide" => Self::Spark,
            "parallel" => Self::Parallel,
            "task" => Self::Task,
            "call" => Self::Code,
            "update" => Self::Person,
            "ask" => Self::Question,
            "end" => Self::Flag,
            _ => Self::Journey,
        }
    }
}

/// A decorative icon. Screen readers skip it, so it needs a text beside it.
pub(crate) fn icon(icon: Icon) -> Html {
    html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(icon.path()) {} } }
}
