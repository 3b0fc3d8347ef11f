//! Describes a type by the way it is serialised, such as `Vote(epoch: u64, candidate: Option(u64))`.
//!
//! The shape has the names and the order of all structs, fields and variants that the type contains, and
//! their primitive types. It does not depend on the modules that define them.
//!
//! A design derives only serde's traits, so we learn the shape by deserialising a value from a [`Tracer`],
//! which records what the type asks for. A value has only one variant of each enum, so this is repeated until
//! all variants are recorded. The crate `serde-reflection` works in the same way, but version 0.7 fails on
//! types that designs may use: it misses the variants of an enum inside an `Option`, rejects two instances of
//! one generic struct, and overflows the stack if an enum's first variant is recursive.
//!
//! If a hand-written `Deserialize` rejects our sample values, the fields after it are shown as `?`.

use std::any::type_name;
use std::fmt;

use serde::de::value::{Error, U32Deserializer};
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};

/// Only a type that has no finite value, such as `struct Loop(Box<Loop>)`, reaches this depth.
const MAX_DEPTH: usize = 100;

/// The shape of `T`. Files store this text, so a change of its syntax would make them unreadable.
pub(crate) fn of<T: DeserializeOwned>() -> String {
    let mut shape = Shape::default();
    while !shape.is_complete {
        // Even a failed pass completes some part, so this loop ends.
        _ = shape.trace(&Context::default(), |tracer| T::deserialize(tracer));
    }
    shape.to_string()
}

/// A type, or a variant of an enum.
#[derive(Default)]
struct Shape {
    /// The name of the field that has this type, if any.
    field: Option<&'static str>,
    /// `None` until a pass has reached this type.
    name: Option<String>,
    /// The fields, variants or elements.
    parts: Vec<Shape>,
    is_complete: bool,
}

/// The position of a pass within the whole type.
#[derive(Clone, Default)]
struct Context {
    /// The enclosing types, outermost first. Each has its Rust type and its name in the shape.
    ancestors: Vec<(&'static str, &'static str)>,
    /// Whether this type is recorded already, so that the pass only needs a small value of it.
    is_sampling: bool,
}

impl Shape {
    /// Makes one pass over this type.
    fn trace<R>(&mut self, context: &Context, visit: impl FnOnce(Tracer<'_>) -> R) -> R {
        if self.is_complete {
            let context = Context { is_sampling: true, ..context.clone() };
            return visit(Tracer { shape: &mut Shape::default(), context });
        }
        let completed_before = self.count_complete();
        let result = visit(Tracer { shape: self, context: context.clone() });

        // Passes are deterministic, so after one without progress the remaining parts are out of reach.
        let is_stuck = self.count_complete() == completed_before;
        self.is_complete = is_stuck || self.parts.iter().all(|part| part.is_complete);
        result
    }

    fn count_complete(&self) -> usize {
        usize::from(self.is_complete) + self.parts.iter().map(Shape::count_complete).sum::<usize>()
    }

    /// Records the name and the parts, unless an earlier pass has done so.
    fn define(&mut self, name: &str, parts: Vec<Shape>) {
        if self.name.is_none() {
            self.name = Some(name.to_owned());
            self.parts = parts;
        }
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(field) = self.field {
            write!(f, "{field}: ")?;
        }
        f.write_str(self.name.as_deref().unwrap_or("?"))?;
        if !self.parts.is_empty() {
            let parts: Vec<String> = self.parts.iter().map(Shape::to_string).collect();
            write!(f, "({})", parts.join(", "))?;
        }
        Ok(())
    }
}

fn unnamed(count: usize) -> Vec<Shape> {
    (0..count).map(|_| Shape::default()).collect()
}

fn named(fields: &[&'static str]) -> Vec<Shape> {
    fields.iter().map(|field| Shape { field: Some(field), ..Shape::default() }).collect()
}

/// A deserialiser that makes up a value, and records its type in `shape`.
struct Tracer<'a> {
    shape: &'a mut Shape,
    context: Context,
}

impl Tracer<'_> {
    /// Records the type `T`, and lets `visit` make a value from its parts.
    fn compound<T>(
        self,
        name: &'static str,
        parts: Vec<Shape>,
        visit: impl FnOnce(Parts<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let Tracer { shape, mut context } = self;
        if context.ancestors.len() == MAX_DEPTH {
            return Err(de::Error::custom("the type has no finite value"));
        }
        let key = (type_name::<T>(), name);
        let distance = context.ancestors.iter().rev().position(|ancestor| *ancestor == key);
        context.ancestors.push(key);

        let mut scratch = Shape::default();
        let shape = match distance {
            // A type that contains itself is shown as `List^2`, where 2 is the number of types to go up.
            Some(distance) => {
                shape.define(&format!("{name}^{}", distance + 1), Vec::new());
                context.is_sampling = true;
                &mut scratch
            }
            None => shape,
        };
        shape.define(name, parts);
        visit(Parts { shapes: &mut shape.parts, context })
    }
}

/// Defines methods that record a primitive type. The samples are not zero, which `NonZero` would reject.
macro_rules! primitives {
    ($($method:ident $name:literal => $visit:ident($($sample:expr)?),)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.shape.define($name, Vec::new());
            visitor.$visit($($sample)?)
        }
    )*};
}

impl<'de> de::Deserializer<'de> for Tracer<'_> {
    type Error = Error;

    primitives! {
        deserialize_bool "bool" => visit_bool(true),
        deserialize_u8 "u8" => visit_u8(1),
        deserialize_u16 "u16" => visit_u16(1),
        deserialize_u32 "u32" => visit_u32(1),
        deserialize_u64 "u64" => visit_u64(1),
        deserialize_u128 "u128" => visit_u128(1),
        deserialize_i8 "i8" => visit_i8(1),
        deserialize_i16 "i16" => visit_i16(1),
        deserialize_i32 "i32" => visit_i32(1),
        deserialize_i64 "i64" => visit_i64(1),
        deserialize_i128 "i128" => visit_i128(1),
        deserialize_f32 "f32" => visit_f32(1.0),
        deserialize_f64 "f64" => visit_f64(1.0),
        deserialize_char "char" => visit_char('1'),
        deserialize_str "String" => visit_borrowed_str("1"),
        deserialize_string "String" => visit_borrowed_str("1"),
        deserialize_bytes "Bytes" => visit_borrowed_bytes(b"1"),
        deserialize_byte_buf "Bytes" => visit_borrowed_bytes(b"1"),
        deserialize_unit "()" => visit_unit(),
    }

    serde::forward_to_deserialize_any! { identifier ignored_any }

    fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, Error> {
        Err(de::Error::custom("postcard cannot decode such a type either"))
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.compound("Option", unnamed(1), |mut parts| {
            if parts.context.is_sampling {
                return visitor.visit_none();
            }
            parts.trace(0, |tracer| visitor.visit_some(tracer))
        })
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.compound("Sequence", unnamed(1), |parts| visitor.visit_seq(parts.empty_if_sampling()))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.compound("Map", unnamed(2), |parts| visitor.visit_map(parts.empty_if_sampling()))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple_struct("", length, visitor)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.compound(name, Vec::new(), |_| visitor.visit_unit())
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.compound(name, unnamed(1), |mut parts| {
            parts.trace(0, |tracer| visitor.visit_newtype_struct(tracer))
        })
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.compound(name, unnamed(length), |parts| visitor.visit_seq(parts))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.compound(name, named(fields), |parts| visitor.visit_seq(parts))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.compound(name, unnamed(variants.len()), |mut parts| {
            let index = parts.choose_variant().ok_or_else(|| de::Error::custom("the enum has no variant"))?;
            let name = format!("::{}", variants[index]);
            parts.trace(index, |tracer| visitor.visit_enum(Variant { tracer, index, name }))
        })
    }
}

/// The parts of a type that the current pass has not read yet.
struct Parts<'a> {
    shapes: &'a mut [Shape],
    context: Context,
}

impl Parts<'_> {
    fn trace<R>(&mut self, index: usize, visit: impl FnOnce(Tracer<'_>) -> R) -> R {
        self.shapes[index].trace(&self.context, visit)
    }

    /// An empty collection ends the recursion of a type such as `struct Tree(Vec<Tree>)`.
    fn empty_if_sampling(mut self) -> Self {
        if self.context.is_sampling {
            self.shapes = &mut [];
        }
        self
    }

    /// The index of the variant that this pass takes.
    fn choose_variant(&self) -> Option<usize> {
        if !self.context.is_sampling {
            return self.shapes.iter().position(|variant| !variant.is_complete);
        }
        // Each level of a recursive enum takes the next variant, so one of them ends the recursion.
        let (this_enum, outer) = self.context.ancestors.split_last()?;
        let level = outer.iter().filter(|ancestor| *ancestor == this_enum).count();
        level.checked_rem(self.shapes.len())
    }
}

impl<'de> de::SeqAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let shape = self.shapes.split_off_first_mut();
        shape.map(|shape| shape.trace(&self.context, |tracer| seed.deserialize(tracer))).transpose()
    }
}

impl<'de> de::MapAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        self.next_key_seed(seed)?.ok_or_else(|| de::Error::custom("a value was read without its key"))
    }
}

/// The variant of an enum that the current pass has chosen.
struct Variant<'a> {
    tracer: Tracer<'a>,
    index: usize,
    name: String,
}

impl<'a> Variant<'a> {
    /// Records the variant, and returns its fields.
    fn with_fields(self, fields: Vec<Shape>) -> Parts<'a> {
        let Tracer { shape, context } = self.tracer;
        shape.define(&self.name, fields);
        Parts { shapes: &mut shape.parts, context }
    }
}

impl<'de> de::EnumAccess<'de> for Variant<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        let tag = seed.deserialize(U32Deserializer::new(self.index as u32))?;
        Ok((tag, self))
    }
}

impl<'de> de::VariantAccess<'de> for Variant<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.with_fields(Vec::new());
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        self.with_fields(unnamed(1)).trace(0, |tracer| seed.deserialize(tracer))
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(self.with_fields(unnamed(length)))
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(self.with_fields(named(fields)))
    }
}

#[cfg(test)]
mod tests;
