import { parseQuantity } from "../../helpers/quantity.ts";
import type { HorizontalPodAutoscalerSpec, MetricSpec, ScalingPolicy, ScalingRules } from "../../types/autoscaling.ts";
import type { Condition } from "../../types/meta.ts";
import { customReplicas, customStatus, type MetricReading } from "./custom-metrics.ts";
import { metricStatus, type MetricVerdict, replicasFor, type PodLoad } from "./metric-replicas.ts";

/** A timestamped recommendation or change of the replica count. */
export interface ScalingNote {
  readonly atMs: number;
  readonly replicas: number;
}

/** The history that stabilization windows and scaling policies need. */
export interface AutoscalerMemory {
  readonly recommendations: readonly ScalingNote[];
  readonly changes: readonly ScalingNote[];
}

/** The input of {@link autoscale}. */
export interface AutoscalerView {
  readonly spec: HorizontalPodAutoscalerSpec;
  /** The target's current replica count. */
  readonly replicas: number;
  readonly loads: readonly PodLoad[];
  /** The values of `Pods`, `Object` and `External` metrics, at their index in `spec.metrics`. */
  readonly readings?: readonly (MetricReading | undefined)[];
  readonly memory: AutoscalerMemory;
  readonly wallMs: number;
}

/** The result of {@link autoscale}. */
export interface AutoscalerDecision {
  readonly replicas: number;
  /** `AbleToScale`, `ScalingActive`, `ScalingLimited`. */
  readonly conditions: readonly Condition[];
  /** The measured value of each metric, for `status.currentMetrics`. */
  readonly currentMetrics: readonly unknown[];
  readonly memory: AutoscalerMemory;
}

const defaultMetrics: readonly MetricSpec[] = [
  { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 80 } } },
];
const defaultUp: Required<Omit<ScalingRules, "tolerance">> = {
  stabilizationWindowSeconds: 0,
  selectPolicy: "Max",
  policies: [
    { type: "Pods", value: 4, periodSeconds: 15 },
    { type: "Percent", value: 100, periodSeconds: 15 },
  ],
};
const defaultDown: Required<Omit<ScalingRules, "tolerance">> = {
  stabilizationWindowSeconds: 300,
  selectPolicy: "Max",
  policies: [{ type: "Percent", value: 100, periodSeconds: 15 }],
};

function condition(type: string, isTrue: boolean, reason: string, message: string): Condition {
  return { type, status: isTrue ? "True" : "False", reason, message };
}

/** The largest proposal of all metrics. A failed metric prevents scaling down. */
function recommend({ spec, loads, replicas, readings }: AutoscalerView): {
  readonly replicas: number;
  readonly problem?: { readonly reason: string; readonly message: string };
} {
  const { metrics = defaultMetrics, behavior = {} } = spec;
  const verdicts = metrics.map((metric, index): MetricVerdict => {
    const reading = readings?.[index];
    const verdictOf = (rules: ScalingRules | undefined): MetricVerdict => {
      const tolerance = parseQuantity(rules?.tolerance) ?? 0.1;
      return reading === undefined
        ? replicasFor(metric, loads, replicas, tolerance)
        : customReplicas(metric, reading, { loads, replicas }, tolerance);
    };
    const grown = verdictOf(behavior.scaleUp);
    if ((grown.replicas ?? 0) > replicas || grown.problem !== undefined) return grown;
    return { replicas: Math.min(replicas, verdictOf(behavior.scaleDown).replicas ?? replicas) };
  });
  const failed = verdicts.findIndex((verdict) => verdict.problem !== undefined);
  const message = verdicts[failed]?.problem;
  const wanted = Math.max(0, ...verdicts.map((verdict) => verdict.replicas ?? 0));
  if (message === undefined || wanted > replicas) return { replicas: wanted };
  return { replicas, problem: { reason: `FailedGet${metrics[failed]?.type}Metric`, message } };
}

/** The bound that the scaling policies set in one direction. */
function limitOf(
  rules: Required<Omit<ScalingRules, "tolerance">>,
  { replicas, memory, wallMs }: AutoscalerView,
  direction: 1 | -1,
): number {
  if (rules.selectPolicy === "Disabled") return replicas;
  const limits = rules.policies.map(({ type, value, periodSeconds }: ScalingPolicy) => {
    const recent = memory.changes.filter(({ atMs }) => atMs > wallMs - periodSeconds * 1000);
    const before = replicas - recent.reduce((sum, one) => sum + one.replicas, 0);
    if (type === "Pods") return before + direction * value;
    const share = before * (1 + (direction * value) / 100);
    return direction > 0 ? Math.ceil(share) : Math.floor(share);
  });
  const isWidest = (rules.selectPolicy === "Max") === direction > 0;
  const limit = isWidest ? Math.max(...limits) : Math.min(...limits);
  // An exhausted period must not reverse the direction.
  return direction > 0 ? Math.max(replicas, limit) : Math.min(replicas, limit);
}

/**
 * Computes a HorizontalPodAutoscaler's desired replicas: the metrics' recommendation, stabilized over the window, then
 * bounded by the policies, `minReplicas` and `maxReplicas`.
 */
export function autoscale(view: AutoscalerView): AutoscalerDecision {
  const { spec, replicas, memory, wallMs } = view;
  const { minReplicas = 1, maxReplicas, behavior = {} } = spec;
  if (replicas === 0)
    return {
      replicas,
      memory,
      currentMetrics: [],
      conditions: [
        condition("AbleToScale", true, "SucceededGetScale", "the target's current scale was read"),
        condition(
          "ScalingActive",
          false,
          "ScalingDisabled",
          "scaling is disabled since the replica count of the target is zero",
        ),
      ],
    };
  const up = { ...defaultUp, ...behavior.scaleUp };
  const down = { ...defaultDown, ...behavior.scaleDown };
  const { replicas: recommended, problem } = recommend(view);
  const recommendations = [...memory.recommendations, { atMs: wallMs, replicas: recommended }];
  const within = (seconds: number): readonly number[] =>
    recommendations.filter(({ atMs }) => atMs >= wallMs - seconds * 1000).map((one) => one.replicas);
  const least = Math.min(...within(up.stabilizationWindowSeconds));
  const most = Math.max(...within(down.stabilizationWindowSeconds));
  const steady = Math.min(Math.max(replicas, least), most);
  const reachable =
    steady > replicas ? Math.min(steady, limitOf(up, view, 1)) : Math.max(steady, limitOf(down, view, -1));
  const next = Math.min(maxReplicas, Math.max(minReplicas, steady === replicas ? replicas : reachable));
  const keptMs = 1000 * Math.max(up.stabilizationWindowSeconds, down.stabilizationWindowSeconds, 3600);
  const keep = (notes: readonly ScalingNote[]): readonly ScalingNote[] =>
    notes.filter(({ atMs }) => atMs >= wallMs - keptMs);
  const changes = next === replicas ? memory.changes : [...memory.changes, { atMs: wallMs, replicas: next - replicas }];
  return {
    replicas: next,
    currentMetrics: (spec.metrics ?? defaultMetrics).map((metric, index) => {
      const reading = view.readings?.[index];
      return reading === undefined ? metricStatus(metric, view.loads) : customStatus(metric, reading, view);
    }),
    memory: { recommendations: keep(recommendations), changes: keep(changes) },
    conditions: [
      condition("AbleToScale", true, "ReadyForNewScale", "recommended size matches current size"),
      problem === undefined
        ? condition(
            "ScalingActive",
            true,
            "ValidMetricFound",
            "the HPA was able to successfully calculate a replica count",
          )
        : condition("ScalingActive", false, problem.reason, problem.message),
      next === recommended
        ? condition("ScalingLimited", false, "DesiredWithinRange", "the desired count is within the acceptable range")
        : condition("ScalingLimited", true, limitReason(next, recommended, spec), `the metrics ask for ${recommended}`),
    ],
  };
}

function limitReason(
  next: number,
  recommended: number,
  { minReplicas = 1, maxReplicas }: HorizontalPodAutoscalerSpec,
): string {
  if (next === maxReplicas && recommended > next) return "TooManyReplicas";
  if (next === minReplicas && recommended < next) return "TooFewReplicas";
  return recommended > next ? "ScaleUpLimit" : "ScaleDownStabilized";
}
