//! Serde adapters for the totals that nodes exchange as JSON.

/// A map whose keys are not strings, as a list of pairs.
pub(crate) mod pairs {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) fn serialize<K: Serialize, V: Serialize, S: Serializer>(
        map: &BTreeMap<K, V>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(map)
    }

    pub(crate) fn deserialize<'d, K, V, D>(deserializer: D) -> Result<BTreeMap<K, V>, D::Error>
    where
        K: Deserialize<'d> + Ord,
        V: Deserialize<'d>,
        D: Deserializer<'d>,
    {
        Vec::<(K, V)>::deserialize(deserializer).map(BTreeMap::from_iter)
    }
}

/// A time or a duration, as milliseconds.
pub(crate) mod millis {
    use journey_types::{TimeSpan, Timestamp};
    use serde::de::DeserializeOwned;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) trait Millis: Copy {
        type Encoded: Serialize + DeserializeOwned;
        fn encode(self) -> Self::Encoded;
        fn decode(encoded: Self::Encoded) -> Self;
    }

    impl Millis for Timestamp {
        type Encoded = i64;

        fn encode(self) -> i64 {
            self.unix_ms()
        }

        fn decode(ms: i64) -> Self {
            Self::from_unix_ms(ms)
        }
    }

    impl Millis for TimeSpan {
        type Encoded = i64;

        fn encode(self) -> i64 {
            self.ms()
        }

        fn decode(ms: i64) -> Self {
            Self::from_ms(ms)
        }
    }

    impl<T: Millis> Millis for Option<T> {
        type Encoded = Option<T::Encoded>;

        fn encode(self) -> Self::Encoded {
            self.map(T::encode)
        }

        fn decode(encoded: Self::Encoded) -> Self {
            encoded.map(T::decode)
        }
    }

    pub(crate) fn serialize<T: Millis, S: Serializer>(
        value: &T,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        value.encode().serialize(serializer)
    }

    pub(crate) fn deserialize<'d, T: Millis, D: Deserializer<'d>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        <T::Encoded as Deserialize<'d>>::deserialize(deserializer).map(T::decode)
    }
}
