/** Two clients that know nothing of the face's schema: npm's `etcd3` for gRPC, and `fetch` for the JSON gateway. */
import { Etcd3 } from "etcd3";

/** A request or an answer, with the field names of etcd's `rpc.proto`. */
export type Message = Readonly<Record<string, unknown>>;

/** A value of an enum: the gateway gets its name, and gRPC its number. */
export class Choice {
  readonly name: string;
  readonly number: number;

  constructor(name: string, number: number) {
    this.name = name;
    this.number = number;
  }
}

/** Copies a message, and replaces each value that is neither a message nor a list. */
export function mapFields(message: object, replace: (value: unknown, field: string) => unknown): Message {
  const visit = (value: unknown, field: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => visit(item, field));
    return value?.constructor === Object ? mapFields(value, replace) : replace(value, field);
  };
  return Object.fromEntries(Object.entries(message).map(([field, value]) => [field, visit(value, field)]));
}

export const callTimeoutMs = 60_000;

/** A client that sends each call once, and takes answers of any size. */
export function connect(endpoint: string): Etcd3 {
  // The library calls no other method of a policy.
  const once = { execute: async (call: () => unknown) => call() } as never;
  return new Etcd3({
    hosts: endpoint,
    faultHandling: { global: once, host: () => once },
    defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + callTimeoutMs }),
    grpcOptions: {
      "grpc.enable_http_proxy": 0,
      "grpc.max_receive_message_length": -1,
      "grpc.use_local_subchannel_pool": 1,
    },
  });
}

async function keepAliveOnce(client: Etcd3, request: never): Promise<object> {
  const stream = await client.leaseClient.leaseKeepAlive({ deadline: Date.now() + callTimeoutMs });
  return new Promise((resolve, reject) => {
    stream.on("data", resolve).on("error", reject).write(request);
    stream.end();
  });
}

/** The gRPC method behind each path of the gateway. */
const methods: Readonly<Record<string, (client: Etcd3, request: never) => Promise<object>>> = {
  "kv/range": ({ kv }, request) => kv.range(request),
  "kv/put": ({ kv }, request) => kv.put(request),
  "kv/deleterange": ({ kv }, request) => kv.deleteRange(request),
  "kv/txn": ({ kv }, request) => kv.txn(request),
  "kv/compaction": ({ kv }, request) => kv.compact(request),
  "lease/grant": ({ leaseClient }, request) => leaseClient.leaseGrant(request),
  "lease/revoke": ({ leaseClient }, request) => leaseClient.leaseRevoke(request),
  "lease/timetolive": ({ leaseClient }, request) => leaseClient.leaseTimeToLive(request),
  "lease/leases": ({ leaseClient }) => leaseClient.leaseLeases(),
  "lease/keepalive": keepAliveOnce,
};

export function toGrpc(request: Message): Message {
  return mapFields(request, (value) => (value instanceof Choice ? value.number : value));
}

/** The answer, or `error` with the status code and its text. */
export async function callGrpc(client: Etcd3, path: string, request: Message): Promise<Message> {
  const method = methods[path];
  if (method === undefined) throw new Error(`etcd3 has no method for ${path}`);
  return method(client, toGrpc(request) as never).then(
    (answer) => ({ ...answer }),
    (error: Error) => ({ error: error.message }),
  );
}

export function post(endpoint: string, path: string, request: Message): Promise<Response> {
  const json = mapFields(request, (value) => {
    if (value instanceof Choice) return value.name;
    return Buffer.isBuffer(value) ? value.toString("base64") : value;
  });
  const signal = AbortSignal.timeout(callTimeoutMs);
  return fetch(`http://${endpoint}/v3/${path}`, { method: "POST", body: JSON.stringify(json), signal });
}

/** etcd's releases repeat the `message` of an error as `error`. Debian's build, with a newer gateway, does not. */
export async function bodyOf(response: Response): Promise<Message> {
  const body = (await response.json()) as Message;
  return response.ok ? body : { error: body["message"], ...body };
}

/** The body, and the HTTP status as `status`. */
export async function callGateway(endpoint: string, path: string, request: Message): Promise<Message> {
  const response = await post(endpoint, path, request);
  return { ...(await bodyOf(response)), status: response.status };
}
