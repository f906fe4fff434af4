/**
 * The node agent and the process runtime.
 *
 * @packageDocumentation
 */
export type { NodeRegistration } from "../contract/registered-node.ts";
export { defaultUserPolicy, type IdRange, type UserPolicy } from "../core/agent/user-policy.ts";
export { type BackOffLimits, defaultBackOff } from "../core/agent/back-off.ts";
export { type NodeAgent, nodeAgent, type NodeAgentOptions } from "./node-agent.ts";
export { removeDevices } from "./node-devices.ts";
export { agentAccess, type AgentAccessOptions } from "./calls/agent-access.ts";
export { AgentError, type AgentErrorCode } from "./calls/call-errors.ts";
export {
  type AgentRequest,
  serveAgentCalls,
  type ServeAgentCallsOptions,
  type ServedAgentCalls,
} from "./calls/serve-calls.ts";
export type { DiskOptions } from "./eviction/disk-manager.ts";
export type { PortRange } from "./processes/host-ports.ts";
export { type ProcessRuntime, processRuntime, type ProcessRuntimeOptions } from "./processes/process-runtime.ts";
export type { LogLimits } from "../supervisor/log-file.ts";
export { staticPodProblem } from "./pods/static-pods.ts";
export type { MemoryOptions } from "./eviction/memory-manager.ts";
export { removePluginMounts } from "./volumes/volume-plugins.ts";
export type { UseLedger } from "./volumes/use-ledger.ts";
