import { hostMs } from "../host.ts";
import { EtcdClient } from "./client.ts";
import type { Servers } from "./servers.ts";

export const deletedKeys = 100_000;
const keysPerTransaction = 125;
const fillers = 8;
const value = new Uint8Array(100);
const other = Buffer.from("other");

/** What the deletion of a large prefix did to a cluster. */
export interface LargeDeletion {
  readonly deleted: number;
  readonly elections: number;
  readonly tookMs: number;
  /** The longest put of another client, from the deletion until its history was compacted and freed. */
  readonly longestPutMs: number;
}

async function fill(client: EtcdClient): Promise<void> {
  const filler = async (_: unknown, turn: number): Promise<void> => {
    for (let batch = turn; batch < deletedKeys / keysPerTransaction; batch += fillers) {
      const keys = Array.from({ length: keysPerTransaction }, (_key, index) => Buffer.from(`large/${batch}/${index}`));
      await client.putAll(keys, value);
    }
  };
  await Promise.all(Array.from({ length: fillers }, filler));
}

/** Fills a prefix and deletes it at the leader, while another client puts one value after the other. */
export async function deleteLargePrefix(servers: Servers): Promise<LargeDeletion> {
  const { leader } = await servers.whole();
  using client = new EtcdClient(leader.endpoint, { tls: servers.tls, timeoutMs: 120_000 });
  using writer = new EtcdClient(leader.endpoint, { tls: servers.tls });
  await fill(client);
  await writer.put(other, value);
  const before = await client.status();
  const done = new AbortController();
  const write = async (): Promise<number> => {
    let longestMs = 0;
    while (!done.signal.aborted) {
      const startMs = hostMs();
      await writer.put(other, value);
      longestMs = Math.max(longestMs, hostMs() - startMs);
    }
    return longestMs;
  };
  const remove = async (): Promise<Pick<LargeDeletion, "deleted" | "tookMs">> => {
    const startMs = hostMs();
    const { deleted, revision } = await client.deleteRange(Buffer.from("large/"), Buffer.from("large0"));
    const tookMs = hostMs() - startMs;
    await client.compact(revision);
    return { deleted, tookMs };
  };
  const [longestPutMs, deletion] = await Promise.all([write(), remove().finally(() => done.abort())]);
  return { ...deletion, longestPutMs, elections: (await client.status()).term - before.term };
}
