//! Enums whose values have one word each, for `/status`, the metrics, the log and people.

macro_rules! words {
    ($(#[$attribute:meta])* $type:ident { $($(#[$variant_attribute:meta])* $variant:ident $word:literal)* }) => {
        $(#[$attribute])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $type {
            $(
                #[doc = concat!("`", $word, "`")]
                #[serde(rename = $word)]
                $(#[$variant_attribute])*
                $variant,
            )*
        }

        impl $type {
            /// All values.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// The word for the value.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                }
            }
        }
    };
}

pub(crate) use words;
