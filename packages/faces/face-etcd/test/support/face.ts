import { once } from "node:events";
import { type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import type { AuditEvent, FormatRegistry, KeySpace, ServedFaceContext } from "@revoada/fabric";
import { memoryFaceContext, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { type EtcdOptions, servedFace } from "@revoada/face-etcd";
import { onTestFinished } from "vitest";

// oxlint-disable-next-line typescript/no-explicit-any -- the tests assert the shape
export type Json = any;

const byteFields = new Set(["key", "value", "range_end"]);

/** Tests write keys and values as text. */
const encode = (message: object): string =>
  JSON.stringify(message, (name, value) => (byteFields.has(name) ? btoa(value) : value));
const decode = (text: string): Json => JSON.parse(text, (name, value) => (byteFields.has(name) ? atob(value) : value));

/** A context in virtual time, with tokens that a test can add and revoke. */
export function testCluster(memoryBytes?: number) {
  const clock = virtualClock();
  const base = memoryFaceContext({
    clock,
    random: seededRandom(1),
    formats: {} as FormatRegistry,
    directory: "unused",
    nodes: ["a", "b", "c"],
  });
  const tokens = new Map<string, Record<string, unknown>>();
  const listeners = new Set<() => void>();
  const audit: AuditEvent[] = [];
  const context: ServedFaceContext = {
    ...base,
    memoryBytes,
    audit: { record: (event) => void audit.push(event) },
    access: {
      ...base.access,
      verifyToken: async (token) => tokens.get(token),
      onChange(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
  };
  return {
    context,
    clock,
    audit,
    space: context.space as KeySpace,
    issue(groups: readonly string[], claims: object = {}) {
      const authorization = `token-${context.random.uint32()}`;
      tokens.set(authorization, { sub: "anna", groups, exp: clock.wallMs() / 1_000 + 60, ...claims });
      return { authorization };
    },
    revokeAll() {
      tokens.clear();
      for (const listener of listeners) listener();
    },
  };
}

/** Starts the face for one test, by default with open access, and returns a client of its JSON gateway. */
export async function startFace(options: EtcdOptions = {}, cluster = testCluster()) {
  const face = await servedFace({ listen: "127.0.0.1:0", auth: false, tls: false, ...options }).start(cluster.context);
  onTestFinished(async () => face[Symbol.asyncDispose]());
  const { url } = face.endpoints[0] as { url: string };
  const open = (path: string, headers: OutgoingHttpHeaders) => {
    const sent = request(`${url}/v3/${path}`, { method: "POST", headers }).on("error", () => undefined);
    return { sent, response: new Promise<IncomingMessage>((resolve) => sent.on("response", resolve)) };
  };
  const call = async (path: string, body: object | string = {}, headers: OutgoingHttpHeaders = {}): Promise<Json> => {
    const { sent, response } = open(path, headers);
    sent.end(typeof body === "string" ? body : encode(body));
    await once(sent, "response");
    return decode(JSON.stringify(await json(await response)));
  };
  const stream = (path: string, first: object, headers: OutgoingHttpHeaders = {}) => {
    const { sent, response } = open(path, headers);
    let lines: AsyncIterator<string> | undefined;
    sent.write(encode(first));
    return {
      send: (message: object) => void sent.write(encode(message)),
      close: () => void sent.destroy(),
      async next(): Promise<Json> {
        lines ??= createInterface({ input: await response })[Symbol.asyncIterator]();
        const line = decode((await lines.next()).value);
        return line.result ?? line;
      },
    };
  };
  const put = async (key: string, value = "", more: object = {}) =>
    Number((await call("kv/put", { key, value, ...more })).header.revision);
  const keys = async (more: object = {}): Promise<string> =>
    ((await call("kv/range", { ...everything, ...more })).kvs ?? []).map((kv: Json) => kv.key).join(" ");
  return { ...cluster, url, call, stream, put, keys };
}

export const everything = { key: "\0", range_end: "\0" };
