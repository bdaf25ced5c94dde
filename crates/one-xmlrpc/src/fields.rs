//! Names for the values that are read from a pool, which [`crate::Object`] knows only by their positions.

/// Declares a module with `PATHS` for [`crate::Pool::wanted`], and a constant with the position of each path.
#[macro_export]
macro_rules! fields {
    (mod $module:ident { $($name:ident = $path:literal,)+ }) => {
        mod $module {
            pub(super) const PATHS: &[&str] = &[$($path),+];
            $crate::fields!(@from 0; $($name)+);
        }
    };
    (@from $position:expr; $name:ident $($rest:ident)*) => {
        pub(super) const $name: usize = $position;
        $crate::fields!(@from $name + 1; $($rest)*);
    };
    (@from $position:expr;) => {};
}
