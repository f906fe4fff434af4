import type { NodeId } from "@revoada/fabric";
import type { FrameShaper } from "@revoada/fabric/internal";
import type { MemoryNetwork, SeededRandom } from "@revoada/fabric/memory";
import type { Totals } from "./totals.ts";

export interface Weather {
  readonly drop: number;
  readonly duplicate: number;
  readonly delayMs: number;
}

/** A shaper that drops, duplicates, delays and reorders messages. Streams model TCP and are only delayed. */
export function badWeather(weather: Weather, random: SeededRandom, totals: Totals): FrameShaper {
  return (frame) => {
    const delayMs = random.float() * weather.delayMs;
    totals.delayedMessages += 1;
    if (frame.kind === "stream") return { delayMs };
    if (random.chance(weather.drop)) {
      totals.droppedMessages += 1;
      return { drop: true };
    }
    if (frame.kind === "message" && random.chance(weather.duplicate)) {
      totals.duplicatedMessages += 1;
      return { delayMs, copies: 2, unordered: true };
    }
    return { delayMs, unordered: frame.kind === "message" && random.chance(0.2) };
  };
}

/** An outage of the whole network. */
export function cutAll(network: MemoryNetwork, nodes: readonly { readonly id: NodeId }[]): void {
  const ids = nodes.map(({ id }) => id);
  for (const [place, id] of ids.entries()) network.partition([id], ids.slice(place + 1));
}
