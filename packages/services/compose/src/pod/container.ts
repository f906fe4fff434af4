import type {
  Container,
  DockerOptions,
  HealthTimings,
  LifecycleHandler,
  Probe,
} from "@revoada/workload/internal/objects";
import { compact } from "../compact.ts";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { shippingLimits } from "../limits.ts";
import { digest } from "../names.ts";
import { podOwnerOf, type Service } from "../project.ts";
import { mainClaim, type PlacedMount } from "../storage/place.ts";
import type { Storage } from "../storage/storage.ts";
import { confinementOf } from "./confinement.ts";
import { limitsOf } from "./limits.ts";
import { mountOptionsOf } from "./mount-options.ts";
import type { PodParts } from "./pod-parts.ts";
import { gpuVariablesOf, resourcesOf, ulimitsOf } from "./resources.ts";
import { containerSecurity, namedUserOf } from "./security.ts";
import { claimVolume, volumeMountsOf } from "./volume-mounts.ts";

/** In the order of their numbers on Linux. */
const signals = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN
  TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/);

/** Pods expand `$(NAME)` and `$$` in commands and probes, but not in hooks or in values from Secrets. */
export const literal = (text: string): string => text.split("$").join("$$");

function imageOf(fields: Fields): Partial<Container> {
  const image = fields.text("image") ?? "";
  const remedy = "build it, push it to a registry or load it with revoada image import, and name it under image";
  if (image === "" && fields.has("build")) fields.refuse("build", `nodes build no images: ${remedy}`);
  else if (image === "" || image !== image.trim()) fields.refuse("image", `expected an image's name, got "${image}"`);
  else if (!/^\w([\w.:/@-]*[\w.-])?$/.test(image)) fields.warn("image", `"${image}" is no name that can be pulled`);
  const policy = fields.text("pull_policy") ?? "missing";
  if (policy === "always")
    fields.warn("pull_policy", "pulls when a container starts; up restarts only a changed service");
  else if (policy === "never" || policy === "build")
    fields.warn("pull_policy", `a node that lacks ${image} cannot run it: ${remedy}, without this key`);
  else if (!["missing", "if_not_present"].includes(policy)) fields.warn("pull_policy", `${policy} acts as missing`);
  // A stranger may have published an image under the name of a local one.
  if (policy === "never" || policy === "build") return { image, imagePullPolicy: "Never" };
  return { image, imagePullPolicy: policy === "always" ? "Always" : "IfNotPresent" };
}

function commandOf(fields: Fields): Partial<Container> {
  const entrypoint = fields.texts("entrypoint").map(literal);
  const command = fields.texts("command").map(literal);
  if (!fields.has("entrypoint") || entrypoint.join("") !== "") return compact({ command: entrypoint, args: command });
  if (command.length === 0) fields.refuse("entrypoint", "is empty, so the service needs a command");
  return { command };
}

function environmentOf(fields: Fields, parts: PodParts): Partial<Container> {
  const variables = [...new Map([...gpuVariablesOf(fields), ...fields.pairs("environment")])];
  if (variables.length === 0) return {};
  if (Buffer.byteLength(variables.flat().join("")) > shippingLimits.fileBytes)
    fields.refuse("environment", `is larger than ${shippingLimits.fileBytes / 1024} KiB`);
  const keyOf = (name: string): string => (name.length <= 253 && /^\w[\w.-]*$/.test(name) ? name : `-${digest(name)}`);
  const values = variables.map(([name, value]) => [keyOf(name), value] as const);
  const secret = parts.addSecret("env", values);
  if (variables.every(([name]) => keyOf(name) === name)) return { envFrom: [{ secretRef: { name: secret } }] };
  const env = variables.map(([name]) => {
    if (!/^[ -<>-~]+$/.test(name)) fields.refuse("environment", `the name "${name}" must be ASCII, without =`);
    return { name, valueFrom: { secretKeyRef: { name: secret, key: keyOf(name) } } };
  });
  return { env };
}

interface HealthCheck {
  readonly probe?: Probe;
  readonly ofImage?: Probe;
  /** What the file states, if it has a `healthcheck`. The image supplies the rest. */
  readonly timings?: HealthTimings | undefined;
}

/** Docker does not restart an unhealthy container, so a health check decides readiness only. */
export function healthCheckOf(service: Fields): HealthCheck {
  const fields = service.child("healthcheck");
  const [form, ...words] = fields.texts("test");
  const timing = compact({
    periodSeconds: fields.seconds("interval") || undefined,
    timeoutSeconds: fields.seconds("timeout") || undefined,
    failureThreshold: fields.number("retries") || undefined,
  });
  const start = compact({
    startPeriodSeconds: fields.seconds("start_period") || undefined,
    startIntervalSeconds: fields.seconds("start_interval") || undefined,
  });
  const timings = service.has("healthcheck") ? { ...timing, ...start } : undefined;
  if (fields.flag("disable") === true || form === "NONE") return {};
  if (form === undefined) return { ofImage: timing, timings };
  if (!["CMD", "CMD-SHELL"].includes(form) || words.length === 0)
    fields.refuse("test", "expected CMD or CMD-SHELL, and a command");
  const command = (form === "CMD" ? words : ["/bin/sh", "-c", ...words]).map(literal);
  return {
    probe: { exec: { command }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 3, ...timing },
    timings,
  };
}

function hookOf(fields: Fields, key: string): LifecycleHandler | undefined {
  const [command, ...others] = fields.list(key).map((hook) => hook.texts("command"));
  if (others.length > 0 || command?.length === 0) fields.refuse(key, "a pod takes exactly one command");
  return command && { exec: { command } };
}

function stopSignalOf(fields: Fields): string | undefined {
  const text = fields.text("stop_signal");
  if (text === undefined) return undefined;
  const name = signals[Number(text) - 1] ?? text.toUpperCase().replace(/^SIG/, "");
  const isKnown = signals.includes(name) || /^RT(MIN(\+([1-9]|1[0-5]))?|MAX(-([1-9]|1[0-4]))?)$/.test(name);
  return isKnown ? `SIG${name}` : fields.refuse("stop_signal", `unknown signal "${text}"`);
}

/** Compose prints it in decimal. */
function umaskOf(fields: Fields): number | undefined {
  const mask = fields.number("umask");
  if (mask === undefined || (Number.isInteger(mask) && mask <= 0o777)) return mask;
  return fields.refuse("umask", `expected an octal mask from 000 to 0777, got the decimal number ${mask}`);
}

export function containerOf(
  context: Context,
  service: Service,
  mounts: readonly PlacedMount[],
  parts: PodParts,
): Container {
  const { fields } = service;
  return {
    name: service.objectName,
    ...imageOf(fields),
    ...commandOf(fields),
    ...environmentOf(fields, parts),
    ...compact({
      workingDir: fields.text("working_dir"),
      stdin: fields.flag("stdin_open"),
      tty: fields.flag("tty"),
      volumeMounts: volumeMountsOf(context, service, mounts, parts),
      readinessProbe: healthCheckOf(fields).probe,
      resources: resourcesOf(fields),
      securityContext: containerSecurity(fields),
      lifecycle: compact({
        postStart: hookOf(fields, "post_start"),
        preStop: hookOf(fields, "pre_stop"),
        stopSignal: stopSignalOf(fields),
      }),
    }),
  };
}

/** The names of `extra_hosts` that lead to whichever machine runs the service. */
function hostGatewayOf(fields: Fields): readonly string[] {
  return fields
    .texts("extra_hosts")
    .flatMap((entry) => /^([^=:]+)[=:]host-gateway$/.exec(entry.toLowerCase())?.[1] ?? [])
    .toSorted();
}

/** The containers of its own pod whose health a service waits for. */
function healthyNeighboursOf(context: Context, service: Service): readonly string[] {
  return [...service.fields.named("depends_on")].flatMap(([name, wait]) => {
    const other = context.services.get(name);
    const isNeighbour = other !== undefined && podOwnerOf(context, other) === podOwnerOf(context, service);
    return isNeighbour && wait.text("condition") === "service_healthy" ? other.objectName : [];
  });
}

export function dockerOptionsOf(context: Context, service: Service, storage: Storage, parts: PodParts): DockerOptions {
  const { fields } = service;
  const { ofImage } = healthCheckOf(fields);
  const mounts = storage.mounts.filter((mount) => mount.service === service);
  const subPath = storage.imagePaths.get(service);
  return {
    ...compact({
      user: namedUserOf(fields),
      fill: mounts.flatMap(({ isFilled, target }) => (isFilled ? target : [])).toSorted(),
      anonymousVolumes: subPath === undefined ? undefined : { name: claimVolume(parts, mainClaim), subPath },
      ulimits: ulimitsOf(fields),
      umask: umaskOf(fields),
      devices: mounts.flatMap(({ isDevice, target }) => (isDevice ? target : [])),
      mounts: mountOptionsOf(context, service, mounts),
      hostGateway: podOwnerOf(context, service) === service ? hostGatewayOf(fields) : [],
      startsAfterHealthy: healthyNeighboursOf(context, service),
    }),
    ...limitsOf(context, service),
    ...confinementOf(context, service, mounts),
    ...(ofImage && { imageHealthCheck: ofImage }),
  };
}
