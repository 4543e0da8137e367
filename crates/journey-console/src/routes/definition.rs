//! The syntax of the route list, and the lookup of a request in it.

use std::sync::LazyLock;

use axum::http::Method;
use journey_proto::rpc::{METHODS, Permission};

/// The condition under which a request is admitted.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Need {
    /// No sign-in is needed.
    Public,
    /// The user can call the RPC with this permission.
    Read(Permission),
    /// The same, and the user has a session. A node without users shows its other pages to anybody.
    Change(Permission),
}

/// A path with the needs of its methods.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) path: &'static str,
    pub(super) methods: &'static [(&'static str, Need)],
}

macro_rules! routes {
    ($(
        $name:ident $($url:ident($($parameter:ident),+))? = $path:literal:
        $($method:ident $need:ident $(($rpc:ident))?),+;
    )*) => {
        $(
            pub(crate) const $name: &str = $path;
            url_function!($path $(, $url $($parameter)+)?);
        )*

        static ROUTES: &[definition::Route] = &[$(definition::Route {
            path: $name,
            methods: &[$((
                stringify!($method),
                Need::$need$((definition::permission_of(stringify!($rpc))))?,
            )),+],
        }),*];
    };
}

macro_rules! url_function {
    ($path:literal) => {};
    ($path:literal, $url:ident $($parameter:ident)+) => {
        pub(crate) fn $url($($parameter: &str),+) -> String {
            format!($path, $($parameter = crate::shell::address::segment($parameter)),+)
        }
    };
}

/// The permission of an RPC. A wrong name fails the build.
pub(super) const fn permission_of(rpc: &str) -> Permission {
    let mut idx = 0;
    loop {
        assert!(idx < METHODS.len(), "no RPC of this name has a permission");
        if METHODS[idx].name.eq_ignore_ascii_case(rpc)
            && let Some(permission) = METHODS[idx].permission
        {
            return permission;
        }
        idx += 1;
    }
}

static ROUTER: LazyLock<matchit::Router<&Route>> = LazyLock::new(|| {
    let mut router = matchit::Router::new();
    for route in super::ROUTES {
        let inserted = router.insert(route.path, route);
        inserted.expect("the listed paths do not conflict");
    }
    router
});

/// The need of a request. `None` if no route serves it.
pub(crate) fn need_of(method: &Method, url: &str) -> Option<Need> {
    let path = url.split(['?', '#']).next()?;
    let name = match *method {
        Method::HEAD => "GET",
        _ => method.as_str(),
    };
    let mut methods = ROUTER.at(path).ok()?.value.methods.iter();
    let (_, need) = methods.find(|(known, _)| known.eq_ignore_ascii_case(name))?;
    Some(*need)
}
