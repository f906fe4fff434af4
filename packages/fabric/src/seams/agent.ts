import type { NodeId } from "../ids.ts";

/** A user authenticated by a face. */
export interface FaceUser {
  readonly name: string;
  readonly groups: readonly string[];
}

/** A pod by its name; `uid`, if given, checks that it was not replaced. */
export interface PodName {
  readonly namespace: string;
  readonly name: string;
  readonly uid?: string;
}

/** Requests to a node's agent about its pods and its machine. */
export type AgentCall =
  | {
      readonly verb: "logs";
      readonly pod: PodName;
      readonly container: string;
      /** Streams new output until the container exits. */
      readonly follow?: boolean;
      /** The run before the current one. */
      readonly previous?: boolean;
      /** Starts with the output of the earlier runs that are still kept. */
      readonly allRuns?: boolean;
      readonly timestamps?: boolean;
      readonly tailLines?: number;
      /** Only output since this Unix time in milliseconds. */
      readonly sinceMs?: number;
      readonly limitBytes?: number;
      /** Only this stream; both where absent. */
      readonly stream?: "stdout" | "stderr";
    }
  | {
      readonly verb: "exec";
      readonly pod: PodName;
      readonly container: string;
      readonly command: readonly string[];
      readonly stdin: boolean;
      readonly tty: boolean;
    }
  | {
      readonly verb: "attach";
      readonly pod: PodName;
      readonly container: string;
      readonly stdin: boolean;
      readonly tty: boolean;
    }
  | { readonly verb: "port-forward"; readonly pod: PodName; readonly port: number }
  /** A request to the face worker that runs the pod. The face defines its content. */
  | { readonly verb: "worker"; readonly pod: PodName; readonly request: string }
  /** One frame on `stdout`: JSON of CPU time, memory and processes by pod and container. */
  | { readonly verb: "statistics"; readonly pod?: PodName }
  /** One frame on `stdout`: JSON of the whole machine's CPU time, memory and disk. */
  | { readonly verb: "machine"; readonly pod?: undefined }
  /** One frame on `stdout`: what a kubelet serves at a path such as `/metrics/cadvisor`. */
  | { readonly verb: "metrics"; readonly path: string; readonly pod?: undefined };

/**
 * One frame of a call. `stdin`: an empty one ends the input. `resize`: JSON `{width, height}`. `exit`: JSON `{code}` or `{signal}` or `{error}`, and the last one.
 * `port-forward` carries its bytes in `stdin` and `stdout`.
 */
export interface AgentFrame {
  readonly channel: "stdin" | "stdout" | "stderr" | "resize" | "exit";
  readonly bytes: Uint8Array;
}

/** A running call. Disposing of it ends the call and kills a process started by `exec`. */
export interface AgentStream extends AsyncDisposable {
  /** Resolves once the frame may be followed by another. */
  send(frame: AgentFrame): Promise<void>;
  /** Frames of the agent, in order. Ends after `exit`, or at the end of the logs. */
  receive(): AsyncIterable<AgentFrame>;
}

/**
 * The agents of all nodes, including this one.
 *
 * The target node authorizes the user again. Rejects with `AGENT_POD_NOT_FOUND`, `AGENT_CONTAINER_NOT_FOUND`, `AGENT_NOT_RUNNING`, `AGENT_PAUSED`, `AGENT_FORBIDDEN`,
 * or as the transport does.
 */
export interface AgentAccess {
  open(
    node: NodeId,
    call: AgentCall,
    options: { readonly user: FaceUser; readonly signal?: AbortSignal },
  ): Promise<AgentStream>;
}
