/**
 * The node agent and the process runtime.
 *
 * @packageDocumentation
 */
export { agentAccess, type AgentAccessOptions } from "./calls/agent-access.ts";
export { serveAgentCalls, type ServeAgentCallsOptions, type ServedAgentCalls } from "./calls/serve-calls.ts";
export { nodeAgent, type NodeAgent, type NodeAgentOptions } from "./node-agent.ts";
export { processRuntime, type ProcessRuntime, type ProcessRuntimeOptions } from "./processes/process-runtime.ts";
