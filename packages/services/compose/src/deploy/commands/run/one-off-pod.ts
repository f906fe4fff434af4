/** Makes the objects of one `run` from those of its service. */
import {
  type Container,
  type DockerOptions,
  dockerOptionsAnnotation,
  healthTimingsAnnotation,
  type Secret,
  singletonAnnotation,
  startAfterAnnotation,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { compact } from "../../../compact.ts";
import { projectLabel } from "../../../names.ts";
import { literal } from "../../../pod/container.ts";
import { refusal } from "../../api/errors.ts";
import { removalLabel, runLabel } from "../../cluster/one-offs.ts";
import { dockerOptionsIn, type Workload } from "../../cluster/workloads.ts";
import type { ServiceConfig } from "../../local/config.ts";
import type { RunOptions } from "./options.ts";

/** A service as the files have it now. */
export interface ServiceSource {
  readonly workload: Workload;
  readonly container: Container;
  readonly config: ServiceConfig;
  /** Its Secrets and its NetworkPolicy are among these. */
  readonly objects: readonly KubernetesObject[];
  /** Where it has anonymous volumes in a claim, also those of its image. */
  readonly anonymousTargets?: readonly string[];
}

/** The pod of a run, and what it needs. */
export interface OneOffObjects {
  readonly pod: Pod;
  readonly others: readonly KubernetesObject[];
}

/** A user may have an object with the plain name of the run, which would be replaced and then deleted. */
const ownName = (name: string): string => `${name}.run`;

function commandOf({ container, config }: ServiceSource, options: RunOptions): Partial<Container> {
  const words = (options.command ?? []).map(literal);
  if (options.entrypoint === undefined && words.length === 0)
    return compact({ command: container.command, args: container.args });
  const own = config.entrypoint?.join("") === "" ? [] : container.command;
  const entrypoint = options.entrypoint?.map(literal) ?? own;
  if (entrypoint?.length !== 0) return compact({ command: entrypoint, args: words });
  if (words.length === 0) throw refusal("an empty --entrypoint needs a command");
  return { command: words };
}

function securityOf({ securityContext = {} }: Container, options: RunOptions): Container["securityContext"] {
  const { runAsUser, runAsGroup, capabilities: { add = [], drop = [] } = {}, ...others } = securityContext;
  const namesOf = (texts: readonly string[] = []) => texts.map((text) => text.toUpperCase().replace(/^CAP_/, ""));
  const added = namesOf(options.addedCapabilities);
  const dropped = namesOf(options.droppedCapabilities);
  const capabilities = compact({
    add: [...add.filter((name) => !dropped.includes(name)), ...added],
    drop: [...drop.filter((name) => !added.includes(name)), ...dropped],
  });
  return { ...others, ...compact({ capabilities, ...(options.user === undefined && { runAsUser, runAsGroup }) }) };
}

/** Under Docker each container has anonymous volumes of its own. A second database on the service's would destroy it. */
function anonymousTargets({ config, anonymousTargets: placed = [] }: ServiceSource): readonly string[] {
  const ofFile = (config.volumes ?? []).flatMap(({ type, source, target }) =>
    type === "volume" && !source ? target.replace(/(.)\/+$/, "$1") : [],
  );
  return [...new Set([...ofFile, ...placed])];
}

function containerOf(source: ServiceSource, name: string, options: RunOptions): Container {
  const { command: _command, args: _args, ports: _ports, readinessProbe: _probe, ...container } = source.container;
  const names = Object.keys(options.variables ?? {});
  const env = [
    ...(container.env ?? []).filter((variable) => !names.includes(variable.name)),
    ...names.map((one, index) => ({
      name: one,
      valueFrom: { secretKeyRef: { name: ownName(name), key: `${index}` } },
    })),
  ];
  const anonymous = anonymousTargets(source);
  const volumeMounts = container.volumeMounts?.map((mount) => {
    const { mountPath } = mount;
    return anonymous.includes(mountPath) ? { name: `anonymous-${anonymous.indexOf(mountPath)}`, mountPath } : mount;
  });
  return {
    ...container,
    ...commandOf(source, options),
    ...compact({ env, volumeMounts, workingDir: options.directory }),
    securityContext: securityOf(source.container, options) ?? {},
    stdin: true,
    tty: options.tty === true,
  };
}

function dockerOptionsOf({ workload, container }: ServiceSource, { user, attach }: RunOptions): DockerOptions {
  const { imageHealthCheck: _check, anonymousVolumes: _home, ...own } = dockerOptionsIn(workload, container.name);
  return { ...own, ...compact({ user, awaitsAttach: attach && true }) };
}

function podOf(source: ServiceSource, name: string, options: RunOptions): Pod {
  const { metadata = {}, spec } = source.workload.spec.template;
  const { [projectLabel]: _project, ...labels } = metadata.labels ?? {};
  const {
    [startAfterAnnotation]: _order,
    [healthTimingsAnnotation]: _timings,
    ...annotations
  } = metadata.annotations ?? {};
  const { hostname, volumes = [], ...others } = spec;
  const anonymous = anonymousTargets(source).map((_target, index) => ({ name: `anonymous-${index}`, emptyDir: {} }));
  const own: PodSpec = {
    ...others,
    // With the service's host name, `psql -h db` in a container of db would reach itself.
    ...compact({ hostname: source.config.hostname && hostname, volumes: [...volumes, ...anonymous] }),
    containers: [containerOf(source, name, options)],
    restartPolicy: "Never",
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      labels: { ...labels, ...(options.removes && { [removalLabel]: options.attach ? "attached" : "detached" }) },
      annotations: {
        ...annotations,
        ...options.labels,
        [singletonAnnotation]: "true",
        [dockerOptionsAnnotation]: JSON.stringify({ [source.container.name]: dockerOptionsOf(source, options) }),
      },
    },
    spec: own,
  };
}

function variablesOf(name: string, { variables = {} }: RunOptions): readonly Secret[] {
  const data = Object.values(variables).map((value, index) => [index, Buffer.from(value).toString("base64")]);
  if (data.length === 0) return [];
  return [{ apiVersion: "v1", kind: "Secret", metadata: { name: ownName(name) }, data: Object.fromEntries(data) }];
}

/** The pod has copies of the service's Secrets, because an `up` deletes those that its file no longer has. */
export function oneOffObjects(source: ServiceSource, name: string, options: RunOptions): OneOffObjects {
  const pod = podOf(source, name, options);
  let spec = JSON.stringify(pod.spec);
  const objects: KubernetesObject[] = [...variablesOf(name, options)];
  for (const object of source.objects) {
    const reference = `"name":${JSON.stringify(object.metadata.name)}`;
    if (object.kind === "Secret" && spec.includes(reference)) {
      const copy = `${name}.${objects.length}`;
      spec = spec.replaceAll(reference, `"name":"${copy}"`);
      objects.push({ ...object, metadata: { name: copy } });
    } else if (object.kind === "NetworkPolicy" && object.metadata.name === source.workload.metadata.name) {
      const rules = (object as KubernetesObject & { readonly spec: object }).spec;
      const policy = {
        ...object,
        metadata: { name: ownName(name) },
        spec: { ...rules, podSelector: { matchLabels: { [runLabel]: name } } },
      };
      objects.push(policy);
    }
  }
  return { pod: { ...pod, spec: JSON.parse(spec) as PodSpec }, others: objects };
}
