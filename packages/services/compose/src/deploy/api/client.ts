import type { IncomingMessage } from "node:http";
import { type AgentStream, FabricError } from "@revoada/fabric";

/** One request to the Kubernetes API. */
export interface ApiCall {
  /** Default: `GET`. `PATCH` is a server-side apply. `POST` creates an object with a name of the caller's choice. */
  readonly method?: "POST" | "PATCH" | "DELETE";
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
  readonly onWarning?: (warning: string) => void;
  /** Further statuses that `open` takes for a success. */
  readonly accepts?: (status: number) => boolean;
  readonly signal: AbortSignal;
}

/** A command for a container that runs. */
export interface RemoteCommand {
  readonly container: string;
  /** Without it, the streams are those of the container itself. */
  readonly command?: readonly string[];
  readonly stdin: boolean;
  readonly tty: boolean;
  /** Further parameters of the request. */
  readonly query?: Readonly<Record<string, string>>;
}

/** The frames of a command. Empty input closes it. The last frame is `exit`, with `{"code": N}` or `{"error": TEXT}`. */
export type CommandStream = Pick<AgentStream, "send" | "receive"> & Disposable;

/**
 * The part of a Kubernetes API that a deployment needs.
 *
 * Calls reject with `KUBERNETES_FORBIDDEN` (403), `FACE_RESOURCE_NOT_FOUND` (404), `FACE_CONFLICT` (409), `KUBERNETES_INVALID` (422),
 * `KUBERNETES_UNREACHABLE` (no answer, or 502 to 504) or `KUBERNETES_FAILED`, and with the signal's reason once that has aborted.
 */
export interface ClusterClient {
  /** The server, for messages. */
  readonly origin: string;
  /** Resolves with the parsed answer. Every call is safe to repeat. */
  call<T>(path: string, call: ApiCall): Promise<T>;
  /** Makes one attempt, and leaves the answer unread. */
  open(path: string, call: ApiCall): Promise<IncomingMessage>;
  /** Starts a command in the pod at `podPath`, or attaches to its container. */
  exec(podPath: string, command: RemoteCommand, signal: AbortSignal): Promise<CommandStream>;
}

/** Reads an `exit` frame. Throws `AGENT_FAILED` if the command did not start. */
export function exitCodeOf(frame: Uint8Array): number {
  const { code, error } = JSON.parse(Buffer.from(frame).toString()) as { code?: number; error?: string };
  if (code === undefined) throw new FabricError("AGENT_FAILED", error ?? "the command failed");
  return code;
}
