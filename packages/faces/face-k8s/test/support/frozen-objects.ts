import type { ObjectCatalog } from "@revoada/fabric";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";

function frozen<Value>(value: Value): Value {
  if (typeof value === "object" && value !== null) Object.values(value).forEach(frozen);
  return Object.freeze(value);
}

/** A node gives this face frozen values, so code that changes one must fail in tests too. */
export function frozenObjects(catalog: Parameters<typeof objectCatalog>[0]): ObjectCatalog {
  const codec = jsonObjectCodec();
  return objectCatalog(catalog, { ...codec, decode: (bytes, ref) => frozen(codec.decode(bytes, ref)) });
}
