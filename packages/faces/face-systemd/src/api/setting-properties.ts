import type { Properties } from "../bus/objects.ts";
import type { Variant } from "../bus/wire.ts";
import { capabilityMask, capabilitySets } from "../unit-file/capabilities.ts";
import { isKnownKey } from "../unit-file/known-keys.ts";
import {
  choices,
  directories,
  flags,
  integers,
  lists,
  modes,
  quotas,
  resourceNames,
  type Settings,
  signals,
  spans,
  statusKeys,
  texts,
  timeouts,
} from "../unit-file/settings.ts";

/** The D-Bus type of each group of settings. */
const groups: readonly (readonly [string, readonly string[]])[] = [
  ["b", Object.keys(flags)],
  ["t", [...Object.keys({ ...spans, ...timeouts, ...capabilitySets }), ...quotas]],
  ["u", Object.keys({ ...integers, ...modes })],
  ["i", [...Object.keys(signals), "Nice", "OOMScoreAdjust"]],
  ["s", Object.keys({ ...choices, ...texts })],
  ["as", [...lists, ...Object.keys(directories)]],
  ["(aiai)", statusKeys],
];

/** Settings that are not enforced read as switched off, whatever the file says. */
const switchedOff: readonly (readonly [Variant, string])[] = [
  [["b", false], "Delegate DynamicUser LockPersonality MemoryDenyWriteExecute RestrictRealtime RestrictSUIDSGID"],
  [["b", false], "PrivateDevices PrivateIPC PrivateMounts PrivateNetwork PrivateUsers ProtectClock"],
  [["b", false], "ProtectControlGroups ProtectHostname ProtectKernelLogs ProtectKernelModules ProtectKernelTunables"],
  [["b", false], "CPUAccounting IOAccounting IPAccounting Broadcast FreeBind PassCredentials Transparent"],
  [["b", false], "OnClockChange OnTimezoneChange WakeSystem"],
  [["s", ""], "RootDirectory Slice SocketGroup SocketUser"],
  [["t", 0], "MemoryLow MemoryMin"],
  [["t", Infinity], "CPUShares IOWeight MemorySwapMax"],
  [["u", 0], "FileDescriptorStoreMax MaxConnectionsPerSource"],
];

function property(key: string, type: string, value: unknown): [string, Variant] {
  if (key.endsWith("Sec")) return [key.replace(/Sec$/, "USec"), [type, Number(value) * 1000]];
  if (Object.hasOwn(capabilitySets, key)) return [key, [type, capabilityMask(value as string[])]];
  if (key === "CPUQuota") return ["CPUQuotaPerSecUSec", [type, Number(value) * 10_000]];
  if (key === "WorkingDirectory") return [key, [type, String(value).replace(/^-/, "!")]];
  if (key.startsWith("Standard")) return [key, [type, String(value).replace(/:.*/s, "")]];
  if (type !== "(aiai)") return [key, [type, value]];
  const statuses = [...new Set(value as number[])].sort((a, b) => Math.abs(a) - Math.abs(b));
  return [key, [type, [statuses.filter((one) => one >= 0), statuses.filter((one) => one < 0).map(Math.abs)]]];
}

/** The settings of one section of a unit file, as the properties of the interface of that name. */
export function settingProperties(settings: Settings, section: string): Properties {
  const belongs = (key: string): boolean =>
    isKnownKey(section, key) && (section === "Unit" || !isKnownKey("Unit", key));
  const limits = resourceNames
    .filter((name) => belongs(`Limit${name}`))
    .flatMap((name): [string, Variant][] => {
      const limit = settings.limits[name];
      return limit === undefined
        ? []
        : [
            [`Limit${name}`, ["t", limit.hard]],
            [`Limit${name}Soft`, ["t", limit.soft]],
          ];
    });
  return Object.fromEntries([
    ...groups.flatMap(([type, keys]) =>
      keys.filter(belongs).map((key) => property(key, type, settings[key as keyof Settings])),
    ),
    ...limits,
    ...switchedOff.flatMap(([value, keys]) =>
      keys
        .split(" ")
        .filter(belongs)
        .map((key): [string, Variant] => [key, value]),
    ),
  ]);
}
