/** A DNS record stays when its machine dies, and the visitors that get it fail although the app answers elsewhere. */
import { Resolver } from "node:dns/promises";
import { ignore } from "@revoada/fabric/unstable/failures";
import type { Entrance } from "./entrances.ts";
import type { Sample } from "./url-log.ts";

const resolveMs = 2_000;

/** Resolves with the IPv4 addresses of a name; with none if they are not known. */
export type Resolve = (host: string) => Promise<readonly string[]>;

/** Unlike `lookup`, this holds none of the threads that the log needs while a name server is silent. */
export const resolveWithDns: Resolve = (host) =>
  new Resolver({ timeout: resolveMs, tries: 1 }).resolve4(host).catch(ignore("the records are then assumed", []));

/** Corrects an answer by the records of its host. Resolves no name unless a machine at which visitors come in is lost. */
export async function withDeadRecords(
  sample: Sample,
  host: string,
  entrances: ReadonlyMap<string, Entrance>,
  resolve: Resolve,
): Promise<Sample> {
  const lossAt = (address: string): Entrance["loss"] => entrances.get(address)?.loss;
  if (sample.outcome.type !== "answers" || !entrances.keys().some(lossAt)) return sample;
  const records = host === "" ? [] : await resolve(host);
  const [loss] = (records.length === 0 ? [...entrances.keys()] : records).flatMap((address) => lossAt(address) ?? []);
  if (loss === undefined) return sample;
  if (records.length > 0 && records.every(lossAt)) {
    const message = `${loss.message}. Point the A record of ${host} to ${sample.address}`;
    return { ...sample, outcome: { type: "fails", fault: { ...loss, message } } };
  }
  const message =
    records.length === 0
      ? `some visitors may fail: ${loss.message}. Remove its DNS records`
      : `some visitors fail: ${loss.message}. Remove that A record of ${host}`;
  return { ...sample, partial: { ...loss, message } };
}
