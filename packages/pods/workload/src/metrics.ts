/**
 * The usage of pods: sampling it from agents, serving it as text, and scaling by it.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export {
  autoscale,
  type AutoscalerDecision,
  type AutoscalerMemory,
  type AutoscalerView,
  type ScalingNote,
} from "./core/autoscaling/autoscale.ts";
export type { MetricReading } from "./core/autoscaling/custom-metrics.ts";
export type { PodLoad } from "./core/autoscaling/metric-replicas.ts";
export { kubeletPort, metricsFact, metricsType, nodePages } from "./contract/node-pages.ts";
export { MetricsText } from "./core/metrics/metrics-text.ts";
export { AgentSampler, askAgent, type SamplePair } from "./faces/agent-sampler.ts";
