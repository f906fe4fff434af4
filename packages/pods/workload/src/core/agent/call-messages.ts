import {
  type AgentCall,
  type AgentFrame,
  FabricError,
  type FaceUser,
  InvalidValueError,
  type PodName,
} from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";

/**
 * The first message of a call between nodes. The agent answers `accepted` or an error, then both sides send frames.
 * Every later message starts with a tag byte. Unknown fields are ignored.
 */
export interface CallOpening {
  readonly user: FaceUser;
  readonly call: AgentCall;
}

/** A message after the opening. */
export type CallMessage =
  | { readonly type: "accepted" }
  | { readonly type: "frame"; readonly frame: AgentFrame }
  | { readonly type: "error"; readonly error: FabricError };

const channels = ["stdin", "stdout", "stderr", "resize", "exit"] as const;
const acceptedTag = 254;
const errorTag = 255;

const maxNameLength = 1_024;
const maxGroups = 1_000;
const maxArguments = 10_000;
const maxArgumentLength = 128 * 1_024;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeOpening(opening: CallOpening): Uint8Array {
  return encoder.encode(JSON.stringify(opening));
}

function parseJson(bytes: Uint8Array, path: string): unknown {
  try {
    return JSON.parse(decoder.decode(bytes));
  } catch {
    throw new InvalidValueError(path, bytes, "JSON");
  }
}

function texts(
  fields: FieldReader,
  name: string,
  limits: { readonly items: number; readonly length: number },
): readonly string[] {
  const value = fields.take(name);
  const isText = (one: unknown): one is string => typeof one === "string" && one.length <= limits.length;
  if (Array.isArray(value) && value.length <= limits.items && value.every(isText)) return value;
  throw new InvalidValueError(fields.at(name), value, `at most ${limits.items} texts`);
}

function optional<Name extends string, Value>(
  name: Name,
  value: Value | undefined,
): { readonly [Key in Name]?: Value } {
  return (value === undefined ? {} : { [name]: value }) as { readonly [Key in Name]?: Value };
}

function parsePod(value: unknown, path: string): PodName {
  const fields = new FieldReader(value, path);
  const text = (name: string): string => fields.string(name, { maxLength: maxNameLength });
  const uid = fields.take("uid") === undefined ? undefined : text("uid");
  return { namespace: text("namespace"), name: text("name"), ...optional("uid", uid) };
}

function parseLogs(fields: FieldReader, pod: PodName, container: string): AgentCall {
  const flag = (name: string): boolean => fields.boolean(name, false);
  const count = (name: string): number | undefined => {
    const value = fields.take(name);
    if (value === undefined || (typeof value === "number" && value >= 0)) return value;
    throw new InvalidValueError(fields.at(name), value, "a number of at least 0");
  };
  const stream = fields.take("stream") === undefined ? undefined : fields.oneOf("stream", ["stdout", "stderr"]);
  return {
    verb: "logs",
    pod,
    container,
    follow: flag("follow"),
    previous: flag("previous"),
    ...(flag("allRuns") ? { allRuns: true } : {}),
    timestamps: flag("timestamps"),
    ...optional("tailLines", count("tailLines")),
    ...optional("sinceMs", count("sinceMs")),
    ...optional("limitBytes", count("limitBytes")),
    ...optional("stream", stream),
  };
}

function parseCall(value: unknown): AgentCall {
  const fields = new FieldReader(value, "call");
  const verb = fields.oneOf("verb", [
    "logs",
    "exec",
    "attach",
    "port-forward",
    "worker",
    "statistics",
    "machine",
    "metrics",
  ]);
  if (verb === "machine") return { verb };
  if (verb === "metrics") return { verb, path: fields.string("path", { maxLength: maxNameLength }) };
  const podValue = fields.take("pod");
  if (verb === "statistics")
    return { verb, ...optional("pod", podValue === undefined ? undefined : parsePod(podValue, fields.at("pod"))) };
  const pod = parsePod(podValue, fields.at("pod"));
  if (verb === "port-forward") return { verb, pod, port: fields.number("port") };
  if (verb === "worker") return { verb, pod, request: fields.string("request", { maxLength: maxArgumentLength }) };
  const container = fields.string("container", { maxLength: maxNameLength });
  if (verb === "logs") return parseLogs(fields, pod, container);
  const io = { stdin: fields.boolean("stdin"), tty: fields.boolean("tty") };
  if (verb === "attach") return { verb, pod, container, ...io };
  const command = texts(fields, "command", { items: maxArguments, length: maxArgumentLength });
  return { verb, pod, container, command, ...io };
}

/** Throws `FABRIC_INVALID_VALUE`. */
export function parseOpening(bytes: Uint8Array): CallOpening {
  const fields = new FieldReader(parseJson(bytes, "opening"), "opening");
  const user = new FieldReader(fields.take("user"), "user");
  return {
    user: {
      name: user.string("name", { maxLength: maxNameLength }),
      groups: texts(user, "groups", { items: maxGroups, length: maxNameLength }),
    },
    call: parseCall(fields.take("call")),
  };
}

export function encodeMessage(message: CallMessage): Uint8Array {
  if (message.type === "accepted") return Uint8Array.of(acceptedTag);
  const [tag, content] =
    message.type === "frame"
      ? [channels.indexOf(message.frame.channel), message.frame.bytes]
      : [errorTag, encodeError(message.error)];
  const bytes = new Uint8Array(content.length + 1);
  bytes[0] = tag;
  bytes.set(content, 1);
  return bytes;
}

function encodeError({ code, message, retryable }: FabricError): Uint8Array {
  return encoder.encode(JSON.stringify({ code, message, retryable }));
}

/** Reads a message after the opening. Throws `FABRIC_INVALID_VALUE`. */
export function parseMessage(bytes: Uint8Array): CallMessage {
  const [tag = -1] = bytes;
  const content = bytes.subarray(1);
  if (tag === acceptedTag) return { type: "accepted" };
  if (tag === errorTag) {
    const fields = new FieldReader(parseJson(content, "error"), "error");
    const code = fields.string("code", { maxLength: maxNameLength });
    const message = fields.string("message", { maxLength: maxArgumentLength });
    return { type: "error", error: new FabricError(code, message, { retryable: fields.boolean("retryable", false) }) };
  }
  const channel = channels[tag];
  if (channel === undefined) throw new InvalidValueError("message", bytes, "a message of an agent's call");
  return { type: "frame", frame: { channel, bytes: content } };
}
