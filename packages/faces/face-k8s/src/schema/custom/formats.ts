import { isIP, isIPv4, isIPv6 } from "node:net";
import { readDuration } from "@revoada/utils";
import { checkLabelName, checkSubdomainName } from "../../api/names.ts";
import { normalTime } from "../../schema/times.ts";

/** True for an absolute URL or path. */
export function isUrl(text: string): boolean {
  return text.startsWith("/") || (/^[a-z][a-z0-9+.-]*:/i.test(text) && URL.canParse(text));
}

function isCidr(text: string): boolean {
  const [address = "", length = "", ...rest] = text.split("/");
  const version = isIP(address);
  return version !== 0 && rest.length === 0 && /^\d+$/.test(length) && Number(length) <= (version === 4 ? 32 : 128);
}

const durationUnits: readonly (readonly [name: RegExp, nanos: number])[] = [
  [/^(ns$|nano)/, 1],
  [/^([uµ]s$|micro)/, 1e3],
  [/^(ms$|milli)/, 1e6],
  [/^(s$|sec)/, 1e9],
  [/^(m$|min)/, 60e9],
  [/^(hr?$|hour)/, 3600e9],
  [/^(d$|day)/, 86_400e9],
  [/^(wk?$|week)/, 604_800e9],
];

/** The nanoseconds of a string of format `duration`, which may also be written as `30d` or `5 minutes`. */
export function readSchemaDuration(text: string): bigint | undefined {
  let total = readDuration(text);
  if (total !== undefined) return total;
  for (const [, count = "", unit = ""] of text.toLowerCase().matchAll(/(?<!\d)(\d{1,19})\s*([a-zµ]+)/g)) {
    const [, nanos] = durationUnits.find(([name]) => name.test(unit)) ?? [];
    if (nanos !== undefined) total = (total ?? 0n) + BigInt(count) * BigInt(nanos);
  }
  return total;
}

const uuid = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const matching =
  (pattern: RegExp) =>
  (text: string): boolean =>
    pattern.test(text);

/** The validated string formats, without dashes. */
const formats: Readonly<Record<string, (text: string) => boolean>> = {
  bsonobjectid: matching(/^[0-9a-f]{24}$/i),
  byte: matching(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/),
  cidr: isCidr,
  date: matching(/^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])$/),
  datetime: (text) => normalTime(text) !== undefined,
  duration: (text) => readSchemaDuration(text) !== undefined,
  email: matching(/^(?:[^\s@<>]+@[^\s@<>]+|[^<>]*<[^\s@<>]+@[^\s@<>]+>)$/),
  hexcolor: matching(/^#?(?:[0-9a-f]{3}|[0-9a-f]{6})$/i),
  hostname: matching(/^(?=.{1,255}$)(?:[\p{L}\d](?:[-\p{L}\d]{0,61}[\p{L}\d])?(?:\.|$))+$/u),
  ipv4: isIPv4,
  ipv6: isIPv6,
  k8slongname: (text) => checkSubdomainName(text).length === 0,
  k8sshortname: (text) => checkLabelName(text).length === 0,
  mac: matching(/^(?:(?:[0-9a-f]{2}[:-]){5}[0-9a-f]{2}|(?:[0-9a-f]{4}\.){2}[0-9a-f]{4})$/i),
  uri: isUrl,
  uuid: matching(uuid),
  uuid3: matching(/^[0-9a-f]{8}-?[0-9a-f]{4}-?3[0-9a-f]{3}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i),
  uuid4: matching(/^[0-9a-f]{8}-?[0-9a-f]{4}-?4[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$/i),
  uuid5: matching(/^[0-9a-f]{8}-?[0-9a-f]{4}-?5[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$/i),
};

/** Validates a string format. Unknown formats accept everything. */
export function hasFormat(text: string, format: string): boolean {
  const name = format.replaceAll("-", "");
  return !Object.hasOwn(formats, name) || (formats[name]?.(text) ?? true);
}
