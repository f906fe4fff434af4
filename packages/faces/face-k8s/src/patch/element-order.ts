/** The identity of a list item: its merge key's value, or the item itself. */
export type Identify = (item: unknown) => unknown;

/** The first index of each identity. */
function placesOf(items: readonly unknown[], identify: Identify): ReadonlyMap<unknown, number> {
  const places = new Map<unknown, number>();
  for (const [index, item] of items.entries()) {
    const identity = identify(item);
    if (!places.has(identity)) places.set(identity, index);
  }
  return places;
}

function sortBy(
  items: readonly unknown[],
  places: ReadonlyMap<unknown, number>,
  identify: Identify,
): readonly unknown[] {
  const placeOf = (item: unknown): number => places.get(identify(item)) ?? Number.MAX_SAFE_INTEGER;
  return items.toSorted((one, other) => placeOf(one) - placeOf(other));
}

/**
 * Orders a merged list: items in `wanted` follow its order, the others follow the current list's, and both are
 * interleaved as in the current list.
 */
export function orderElements(
  merged: readonly unknown[],
  wanted: readonly unknown[],
  current: readonly unknown[],
  identify: Identify,
): readonly unknown[] {
  const wantedPlaces = placesOf(wanted, identify);
  const currentPlaces = placesOf(current, identify);
  const isWanted = (item: unknown): boolean => wantedPlaces.has(identify(item));
  const named = sortBy(merged.filter(isWanted), wantedPlaces, identify);
  const others = sortBy(
    merged.filter((item) => !isWanted(item)),
    currentPlaces,
    identify,
  );
  const result: unknown[] = [];
  let next = 0;
  for (const item of others) {
    const place = currentPlaces.get(identify(item));
    while (next < named.length) {
      const rival = currentPlaces.get(identify(named[next]));
      if (place !== undefined && rival !== undefined && place < rival) break;
      result.push(named[next]);
      next += 1;
    }
    result.push(item);
  }
  return [...result, ...named.slice(next)];
}
