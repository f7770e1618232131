/// An enum of types that have a trait in common, with the conversion from each of them and the one list that finds the trait
/// of a value. `in Outer::Variant` also converts them into the enum of all systems.
macro_rules! variants {
    ($(#[$attribute:meta])* pub enum $name:ident in $outer:ident::$system:ident, $method:ident: $trait:ident {
        $($(#[$doc:meta])* $variant:ident($type:ident),)+
    }) => {
        variants! {
            $(#[$attribute])* pub enum $name, $method: $trait { $($(#[$doc])* $variant($type),)+ }
        }

        $(impl From<$type> for $outer {
            fn from(value: $type) -> $outer {
                $outer::$system(value.into())
            }
        })+
    };
    ($(#[$attribute:meta])* pub enum $name:ident, $method:ident: $trait:ident {
        $($(#[$doc:meta])* $variant:ident($type:ident),)+
    }) => {
        $(#[$attribute])*
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "kebab-case", deny_unknown_fields)]
        pub enum $name {
            $($(#[$doc])* $variant($type),)+
        }

        impl $name {
            pub fn $method(&self) -> &dyn $trait {
                match self {
                    $($name::$variant(value) => value.$method(),)+
                }
            }
        }

        $(impl From<$type> for $name {
            fn from(value: $type) -> $name {
                $name::$variant(value)
            }
        })+
    };
}
pub(super) use variants;
