//! Declares an enum whose values oned sends and stores as numbers.

/// The last variant takes all other numbers. The vendor's name of a value is its variant in capitals: `UsedPers` is `USED_PERS`.
macro_rules! numbered {
    (
        $(#[$documentation:meta])*
        $name:ident {
            $($(#[$remark:meta])* $variant:ident = $number:literal,)+
            _ => $other:ident,
        }
    ) => {
        $(#[$documentation])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum $name {
            $(
                #[doc = concat!("Number ", stringify!($number), ".")]
                $(#[$remark])*
                $variant,
            )+
            /// Any other number.
            $other(i32),
        }

        impl $name {
            /// The values that have a name.
            pub const ALL: &[Self] = &[$(Self::$variant),+];

            /// As in oned's documents and tables.
            #[must_use]
            pub const fn number(self) -> i32 {
                match self {
                    $(Self::$variant => $number,)+
                    Self::$other(number) => number,
                }
            }

            /// OpenNebula's word for it.
            #[must_use]
            pub const fn name(self) -> Option<&'static str> {
                use const_format::{Case, map_ascii_case};
                match self {
                    $(Self::$variant => Some(map_ascii_case!(Case::UpperSnake, stringify!($variant))),)+
                    Self::$other(_) => None,
                }
            }

            /// The value with this word of OpenNebula.
            #[must_use]
            pub fn named(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|value| value.name() == Some(name))
            }

            /// The numbers of the values with a property, as SQL's `IN` takes them: `(1, 2, 10)`.
            #[must_use]
            pub fn sql_list(has_property: impl Fn(Self) -> bool) -> String {
                let values = Self::ALL.iter().filter(|value| has_property(**value));
                let numbers: Vec<String> = values.map(|value| value.number().to_string()).collect();
                format!("({})", numbers.join(", "))
            }
        }

        impl From<i32> for $name {
            fn from(number: i32) -> Self {
                match number {
                    $($number => Self::$variant,)+
                    other => Self::$other(other),
                }
            }
        }

        /// Reads a number.
        impl std::str::FromStr for $name {
            type Err = std::num::ParseIntError;

            fn from_str(number: &str) -> Result<Self, Self::Err> {
                number.parse::<i32>().map(Self::from)
            }
        }
    };
}

pub(crate) use numbered;

#[cfg(test)]
mod tests {
    use crate::image::State;

    #[test]
    fn a_value_has_a_number_and_the_vendors_name() {
        assert_eq!("8".parse(), Ok(State::UsedPers));
        assert_eq!(State::UsedPers.name(), Some("USED_PERS"));
        assert_eq!(State::named("USED_PERS").map(State::number), Some(8));
        assert_eq!(State::sql_list(State::is_locked), "(4, 9, 10)");
    }

    #[test]
    fn a_number_of_a_later_release_is_a_value() {
        let later: State = "77".parse().unwrap();
        assert_eq!((later.number(), later.name()), (77, None));
    }
}
