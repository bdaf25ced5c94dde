//! Names for the values that are read from a pool, which [`one_xmlrpc::Object`] knows only by their positions.

/// Declares a module with `PATHS` for [`one_xmlrpc::Pool::wanted`], and a constant with the position of each path.
macro_rules! fields {
    (mod $module:ident { $($name:ident = $path:literal,)+ }) => {
        mod $module {
            pub(super) const PATHS: &[&str] = &[$($path),+];
            $crate::fields::fields!(@from 0; $($name)+);
        }
    };
    (@from $position:expr; $name:ident $($rest:ident)*) => {
        pub(super) const $name: usize = $position;
        $crate::fields::fields!(@from $name + 1; $($rest)*);
    };
    (@from $position:expr;) => {};
}

pub(crate) use fields;
