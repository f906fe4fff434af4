import { FabricError } from "@revoada/fabric";

export type AgentErrorCode =
  | "AGENT_POD_NOT_FOUND"
  | "AGENT_CONTAINER_NOT_FOUND"
  | "AGENT_NOT_RUNNING"
  | "AGENT_PAUSED"
  | "AGENT_FORBIDDEN"
  | "AGENT_BUSY"
  | "AGENT_UNREACHABLE";

const retryableCodes: readonly AgentErrorCode[] = ["AGENT_PAUSED", "AGENT_BUSY", "AGENT_UNREACHABLE"];

/** A call to a node's agent failed. */
export class AgentError extends FabricError {
  constructor(code: AgentErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { ...options, retryable: retryableCodes.includes(code) });
  }
}
