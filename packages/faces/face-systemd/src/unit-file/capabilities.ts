import { capabilityName, capabilityNames } from "@revoada/workload/internal/controller";
import { rawWords, SettingError } from "./words.ts";

/** The defaults of the settings that hold a set of capabilities. */
export const capabilitySets: Readonly<Record<"CapabilityBoundingSet" | "AmbientCapabilities", readonly string[]>> = {
  CapabilityBoundingSet: capabilityNames,
  AmbientCapabilities: [],
};

/** Applies one line to a set, as systemd.exec(5) describes. One bad name drops no other. */
export function assignCapabilities(
  settings: Record<keyof typeof capabilitySets, readonly string[]>,
  key: keyof typeof capabilitySets,
  value: string,
): void {
  const isInverted = value.startsWith("~");
  const words = [...rawWords(value.replace(/^~/, ""))].map((word) => word.replaceAll(/["']/g, ""));
  const named = new Set(
    words.map((word) => (/^\d+$/.test(word) ? capabilityNames[Number(word)] : capabilityName(word))),
  );
  const isFresh = words.length === 0 || settings[key].length === capabilitySets[key].length;
  const before = new Set(isFresh ? (isInverted ? capabilityNames : []) : settings[key]);
  settings[key] = capabilityNames.filter((name) => (named.has(name) ? !isInverted : before.has(name)));
  if ([...named].some((name) => !capabilityNames.includes(name ?? "")))
    throw new SettingError("expected capabilities such as CAP_NET_BIND_SERVICE");
}

/** A set as D-Bus carries it. */
export function capabilityMask(names: readonly string[]): number {
  if (names.length === capabilityNames.length) return Infinity;
  return names.reduce((mask, name) => mask + 2 ** capabilityNames.indexOf(name), 0);
}

/** A mask of D-Bus as the value of a setting. */
export function capabilitiesOfMask(mask: number | bigint): string {
  if (mask === Infinity) return "~";
  return capabilityNames
    .flatMap((name, bit) => ((BigInt(mask) >> BigInt(bit)) % 2n === 1n ? `CAP_${name}` : []))
    .join(" ");
}
