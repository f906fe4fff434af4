import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";
import type { FaceUser } from "@revoada/fabric";
import { expect } from "vitest";
import type { Json, KubeObject } from "../../src/api/object.ts";
import type { TestFace } from "./test-face.ts";

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** The parsed body; empty if it is not JSON. */
  readonly json: Json;
}

export interface Call {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A string is sent as it is, anything else as JSON. */
  readonly body?: unknown;
}

export type Client = (path: string, call?: Call) => Promise<Answer>;

export interface Credentials {
  readonly token?: string;
  readonly cert?: string;
  readonly key?: string;
}

function parse(body: Buffer): Json {
  try {
    return JSON.parse(body.toString()) as Json;
  } catch {
    return {};
  }
}

async function send(
  { url, access }: TestFace,
  { token, ...certificate }: Credentials,
  path: string,
  { method = "GET", headers = {}, body }: Call,
): Promise<IncomingMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const options = {
    method,
    ca: await access.certificateAuthority(),
    agent: false as const,
    ...certificate,
    headers: {
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      "content-type": "application/json",
      ...headers,
    },
  };
  const sent = request(new URL(path, url), options, resolve);
  sent.once("error", reject);
  sent.end(body === undefined ? undefined : typeof body === "string" ? body : JSON.stringify(body));
  return promise;
}

export function clientWith(face: TestFace, credentials: Credentials = {}): Client {
  return async (path, call = {}) => {
    const response = await send(face, credentials, path, call);
    const body = await buffer(response);
    return { status: response.statusCode ?? 0, headers: response.headers, body, json: parse(body) };
  };
}

export async function clientOf(face: TestFace, user: FaceUser): Promise<Client> {
  return clientWith(face, { token: await face.access.token(user) });
}

const administrator: FaceUser = { name: "admin", groups: ["system:masters"] };

export function adminClient(face: TestFace): Promise<Client> {
  return clientOf(face, administrator);
}

/** Creates an object and throws unless that succeeds. */
export async function created(client: Client, path: string, body: object): Promise<KubeObject> {
  const answer = await client(path, { method: "POST", body });
  if (answer.status !== 201) throw new Error(`POST ${path}: ${answer.body.toString()}`);
  return answer.json as KubeObject;
}

export function mergePatch(body: object): Call {
  return { method: "PATCH", headers: { "content-type": "application/merge-patch+json" }, body };
}

/** Polls a path until the chained matcher passes. */
export function eventually(client: Client, path: string): ReturnType<typeof expect.poll> {
  return expect.poll(async () => (await client(path)).json, { timeout: 15_000 });
}

export interface WatchEvent {
  readonly type: string;
  readonly object: KubeObject;
}

/** Watches as an administrator. Ends the request with the loop that reads it. */
export async function* watch(face: TestFace, path: string): AsyncGenerator<WatchEvent, void, undefined> {
  const response = await send(face, { token: await face.access.token(administrator) }, path, {});
  try {
    for await (const line of createInterface({ input: response })) yield JSON.parse(line) as WatchEvent;
  } finally {
    response.destroy();
  }
}
