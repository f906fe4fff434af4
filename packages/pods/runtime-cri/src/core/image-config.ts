import { type ImageHealthCheck, PodRuntimeError } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";

/** What CRI runtimes ignore in an image's configuration. */
export interface ImageConfig {
  readonly volumes: readonly string[];
  readonly healthCheck: ImageHealthCheck | undefined;
}

/** The result goes into an annotation of the container, and one message of the runtime lists those of all containers. */
const maxConfigLength = 16_384;

const recordOf = (value: unknown): Readonly<Record<string, unknown>> => (isRecord(value) ? value : {});
const wordsOf = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(String) : []);

/** Zero stands for the default. */
function secondsOf(nanoseconds: unknown): number | undefined {
  return typeof nanoseconds === "number" && nanoseconds > 0
    ? Math.min(86_400, Math.ceil(nanoseconds / 1e9))
    : undefined;
}

function healthCheckOf(check: unknown, shell: readonly string[]): ImageHealthCheck | undefined {
  const { Test: test, Interval: interval, Timeout: timeout, Retries: retries } = recordOf(check);
  const [form, ...words] = wordsOf(test);
  if (words.length === 0 || (form !== "CMD" && form !== "CMD-SHELL")) return undefined;
  const startPeriodSeconds = secondsOf(recordOf(check)["StartPeriod"]);
  const startIntervalSeconds = secondsOf(recordOf(check)["StartInterval"]);
  return {
    command: form === "CMD" ? words : [...(shell.length > 0 ? shell : ["/bin/sh", "-c"]), ...words],
    periodSeconds: secondsOf(interval) ?? 30,
    timeoutSeconds: secondsOf(timeout) ?? 30,
    failureThreshold: typeof retries === "number" && retries > 0 ? retries : 3,
    ...(startPeriodSeconds !== undefined && { startPeriodSeconds }),
    ...(startIntervalSeconds !== undefined && { startIntervalSeconds }),
  };
}

/** Reads the configuration blob of a Docker or OCI image. */
export function parseImageConfig(json: string): ImageConfig {
  const { Volumes: volumes, Healthcheck: check, Shell: shell } = recordOf(recordOf(JSON.parse(json))["config"]);
  const config = { volumes: Object.keys(recordOf(volumes)), healthCheck: healthCheckOf(check, wordsOf(shell)) };
  if (JSON.stringify(config).length <= maxConfigLength) return config;
  throw new PodRuntimeError(
    "RUNTIME_UNSUPPORTED",
    `the image's HEALTHCHECK and VOLUME have over ${maxConfigLength} characters`,
  );
}
