type Holder = Record<string | number, unknown>;

/**
 * Copies plain data for `postMessage`, with all its bytes in one buffer to transfer. A structured clone would copy the whole buffer behind each view,
 * such as a page of the store.
 */
export function pack<Value extends object>(value: Value): [Value, ArrayBuffer[]] {
  const places: (readonly [Holder, string | number, Uint8Array])[] = [];
  let length = 0;
  const visit = (holder: Holder, key: string | number): void => {
    const item = holder[key];
    if (typeof item !== "object" || item === null) return;
    if (item instanceof Uint8Array) {
      places.push([holder, key, item]);
      length += item.length;
    } else if (!(item instanceof Map || item instanceof Set || item instanceof Date)) holder[key] = copy(item);
  };
  const copy = (item: object): object => {
    const holder = (Array.isArray(item) ? item.slice() : { ...item }) as Holder;
    if (Array.isArray(holder)) for (let index = 0; index < holder.length; index++) visit(holder, index);
    else for (const key in holder) visit(holder, key);
    return holder;
  };
  const packed = copy(value) as Value;
  if (places.length === 0) return [packed, []];
  const buffer = new ArrayBuffer(length);
  let offset = 0;
  for (const [holder, key, bytes] of places) {
    const view = new Uint8Array(buffer, offset, bytes.length);
    view.set(bytes);
    holder[key] = view;
    offset += bytes.length;
  }
  return [packed, [buffer]];
}
