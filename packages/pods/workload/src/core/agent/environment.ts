import type { Container, EnvVar, KeySelector } from "../../types/container.ts";
import { askedPointOf, historyPointVariable } from "../../contract/history-viewer.ts";
import { fencingTokenAnnotation, fencingTokenVariable, isSingletonPod } from "../../contract/pod-marks.ts";
import type { ConfigMap, Secret } from "../../types/core.ts";
import { expander, maxTotalLength } from "./expand.ts";
import { fieldText, isUnresolved, type PodFacts, resourceText, type Unresolved } from "./fields.ts";

/** The ConfigMaps and Secrets of a pod's namespace, by name. */
export interface PodSources {
  readonly configMaps: ReadonlyMap<string, ConfigMap>;
  readonly secrets: ReadonlyMap<string, Secret>;
}

type Values = Readonly<Record<string, string>>;

const tooLarge: Unresolved = { problem: `the environment is larger than ${maxTotalLength} characters` };

/** Decodes base64 as UTF-8. */
export function textOfBase64(text: string): string {
  const bytes = Uint8Array.fromBase64(text);
  return new TextDecoder().decode(bytes);
}

/** A pod can refer to one Secret thousands of times. */
const decoded = new WeakMap<Secret, Values>();

/** The decoded values of a ConfigMap or Secret. */
export function textsOf(source: ConfigMap | Secret): Values {
  if (source.kind === "ConfigMap") return (source as ConfigMap).data ?? {};
  const { data = {}, stringData = {} } = source as Secret;
  const texts = decoded.getOrInsertComputed(source, () => ({
    ...Object.fromEntries(Object.entries(data).map(([key, text]) => [key, textOfBase64(text)])),
    ...stringData,
  }));
  return texts;
}

/** Ports as variables: `PORT` is the first one, `PORT_<NAME>` each by its name or, without one, its number. */
function portVariables(container: Container, { network }: PodFacts): Values {
  const ports = (container.ports ?? []).flatMap(({ name, containerPort, protocol = "TCP" }) => {
    const found = network.ports.find((one) => one.containerPort === containerPort && one.protocol === protocol);
    return found === undefined ? [] : [{ name: name ?? "", containerPort, port: String(found.port) }];
  });
  const named = ports.map(({ name, containerPort, port }) => {
    const suffix = (name === "" ? String(containerPort) : name).toUpperCase().replaceAll("-", "_");
    return [`PORT_${suffix}`, port] as const;
  });
  return { ...(ports[0] === undefined ? {} : { PORT: ports[0].port }), ...Object.fromEntries(named) };
}

function keyOf(
  kind: "ConfigMap" | "Secret",
  { name = "", key, optional = false }: KeySelector,
  sources: PodSources,
  namespace: string,
): string | undefined | Unresolved {
  const source = kind === "ConfigMap" ? sources.configMaps.get(name) : sources.secrets.get(name);
  if (source === undefined) return optional ? undefined : { problem: `${kind.toLowerCase()} "${name}" not found` };
  const texts = textsOf(source);
  if (Object.hasOwn(texts, key)) return texts[key];
  return optional ? undefined : { problem: `couldn't find key ${key} in ${kind} ${namespace}/${name}` };
}

function valueOfVariable(
  variable: EnvVar,
  expand: (text: string) => string,
  container: Container,
  facts: PodFacts,
  sources: PodSources,
): string | undefined | Unresolved {
  const { value, valueFrom } = variable;
  const namespace = facts.pod.metadata.namespace ?? "default";
  if (valueFrom?.fieldRef !== undefined) return fieldText(valueFrom.fieldRef, facts);
  if (valueFrom?.resourceFieldRef !== undefined) return resourceText(valueFrom.resourceFieldRef, facts, container.name);
  if (valueFrom?.configMapKeyRef !== undefined)
    return keyOf("ConfigMap", valueFrom.configMapKeyRef, sources, namespace);
  if (valueFrom?.secretKeyRef !== undefined) return keyOf("Secret", valueFrom.secretKeyRef, sources, namespace);
  return expand(value ?? "");
}

/** The fencing token of a singleton pod. */
function tokenVariables({ pod }: PodFacts): Values {
  const token = pod.metadata.annotations?.[fencingTokenAnnotation];
  return token === undefined || !isSingletonPod(pod) ? {} : { [fencingTokenVariable]: token };
}

function pointVariables({ pod }: PodFacts): Values {
  const point = askedPointOf(pod);
  return point === undefined ? {} : { [historyPointVariable]: point };
}

/**
 * The environment of a container. Later sources win: defaults, `HOSTNAME`, `envFrom`, `env`.
 *
 * Assigned ports, the fencing token and the point of a history cannot be overridden. Throws as `expand` does.
 */
export function environmentOf(
  container: Container,
  facts: PodFacts,
  sources: PodSources,
  options: { readonly passesPorts: boolean; readonly defaults?: Values },
): Values | Unresolved {
  const given = {
    ...(options.passesPorts ? portVariables(container, facts) : {}),
    ...tokenVariables(facts),
    ...pointVariables(facts),
  };
  const known: Record<string, string> = {
    ...options.defaults,
    HOSTNAME: facts.pod.spec.hostnameOverride ?? facts.pod.spec.hostname ?? facts.pod.metadata.name ?? "",
    ...given,
  };
  let length = 0;
  const fits = (name: string, value: string): boolean => (length += `${name}=${value}`.length) <= maxTotalLength;
  for (const { prefix = "", configMapRef, secretRef } of container.envFrom ?? []) {
    const { name = "", optional = false } = configMapRef ?? secretRef ?? {};
    const source = configMapRef === undefined ? sources.secrets.get(name) : sources.configMaps.get(name);
    const kind = configMapRef === undefined ? "secret" : "configmap";
    if (source === undefined && !optional) return { problem: `${kind} "${name}" not found` };
    for (const [key, text] of Object.entries(source === undefined ? {} : textsOf(source))) {
      if (!fits(prefix + key, text)) return tooLarge;
      if (!Object.hasOwn(given, prefix + key)) known[prefix + key] = text;
    }
  }
  const expand = expander(known);
  for (const variable of container.env ?? []) {
    if (Object.hasOwn(given, variable.name)) continue;
    const value = valueOfVariable(variable, expand, container, facts, sources);
    if (isUnresolved(value)) return value;
    if (!fits(variable.name, value ?? "")) return tooLarge;
    if (value !== undefined) known[variable.name] = value;
  }
  return known;
}
