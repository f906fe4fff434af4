/** Finds what has guarded a service so far, also under another name, host or project. */
import {
  type AccessEntry,
  type AccessRecord,
  accessRecordName,
  type ConfigMap,
  emptyAccess,
  isUsualWebPort,
  openEntry,
  parseAccess,
  predecessorsOf,
  restricts,
  routingOf,
  withLiveAccess,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Context } from "../context.ts";
import { serviceLabelValue } from "../names.ts";
import { portsOf } from "../network/ports.ts";
import type { Service } from "../project.ts";
import { parseRecord } from "../record.ts";

/** What a service continues. */
export interface Past {
  /** Its flags and annotations carry over. */
  readonly entry: AccessEntry;
  /** All that it may be. It must not lose a guard of theirs unasked. */
  readonly candidates: readonly AccessEntry[];
  /** The key of an entry that it takes over from a service that has left. */
  readonly replaces?: string | undefined;
}

/** Nothing that opens a service is taken from another. */
function inherited({ flags: all, guard, annotations }: AccessEntry): AccessEntry {
  const { public: _public, ...flags } = all;
  return { hosts: [], flags, guard, annotations };
}

const isSettled = (entry: AccessEntry): boolean => restricts(entry) || entry.isOpened === true;

export class EarlierAccess {
  /** The project's own record, with the present annotations of its Ingresses. */
  readonly record: AccessRecord;
  readonly #context: Context;
  readonly #others: readonly (readonly [namespace: string, record: AccessRecord])[];

  constructor(context: Context) {
    const { namespace, options, report } = context;
    const { records = [], live = [] } = options.cluster?.access ?? {};
    const isOwn = ({ metadata }: KubernetesObject): boolean => metadata.namespace === namespace;
    const stored = records.find(isOwn);
    const own = stored && parseAccess(stored);
    if (stored !== undefined && own === undefined)
      report.refuse(`ConfigMap ${accessRecordName}`, "is damaged, or of a later release. It says who may visit");
    this.record = withLiveAccess(own ?? emptyAccess, live);
    this.#context = context;
    this.#others = records.flatMap((one: ConfigMap) => {
      const record = isOwn(one) ? undefined : parseAccess(one);
      return record === undefined ? [] : [[one.metadata.namespace ?? "", record] as const];
    });
  }

  pastOf(service: Service, hosts: readonly string[]): Past {
    const { options, services, report } = this.#context;
    const name = serviceLabelValue(service.name);
    const present = [...services.keys(), ...(options.inactive ?? [])].map(serviceLabelValue);
    const renamed = (options.flags?.rename ?? []).flatMap((text) => {
      const [from = "", to] = text.split("=");
      return to === service.name && Object.hasOwn(this.record.services, from) ? from : [];
    });
    const named = [...new Set([...renamed, ...predecessorsOf(this.record, { name, hosts }, present)])];
    const keys = named.length > 0 ? named : this.#byPorts(service, present);
    const own = keys.map((key) => this.record.services[key] ?? openEntry);
    const [key] = keys;
    const [first = openEntry] = own;
    const isKnown = key === name || renamed.length > 0 || first.hosts.some((host) => hosts.includes(host));
    const foreign = this.#ofOtherProjects(service, hosts, own, present);
    const candidates = [...own, ...foreign.map(({ entry }) => entry)];
    const annotations = Object.assign({}, ...candidates.toReversed().map((one) => one.annotations));
    // A host that has moved here from a guarded service brings its guard, unless this one has its own.
    const source = key === name && isSettled(first) ? 0 : candidates.findIndex(restricts);
    const from = candidates[source];
    if (from === undefined || keys[source] === name) return { entry: { ...first, annotations }, candidates };
    if (!isKnown && keys.length > 1) return { entry: openEntry, candidates };
    const origin = keys[source] ?? foreign[source - own.length]?.origin;
    report.warn(`service ${service.name}`, `keeps the guard and the annotations of ${origin}`);
    const replaces = present.includes(keys[source] ?? name) ? undefined : keys[source];
    return { entry: { ...inherited(from), annotations }, candidates, replaces };
  }

  /** A new service may be one that has left, if it publishes a port which that one's guard has hidden or limited. */
  #byPorts(service: Service, present: readonly string[]): readonly string[] {
    if (parseRecord(this.#context.options.cluster?.record).services.has(service.name)) return [];
    const targets = portsOf(service).map(({ target }) => target);
    const covers = ({ hiddenPorts, portList }: AccessEntry, port: number): boolean =>
      (hiddenPorts !== undefined && (isUsualWebPort(port) || hiddenPorts.includes(port))) ||
      (portList !== undefined && portList === this.record.portList);
    return Object.entries(this.record.services)
      .filter(([key, entry]) => !present.includes(key) && targets.some((port) => covers(entry, port)))
      .map(([key]) => key);
  }

  /** The entries of other projects with a host that is new here. For a new project, also those of one that came from its directory. */
  #ofOtherProjects(
    service: Service,
    hosts: readonly string[],
    own: readonly AccessEntry[],
    present: readonly string[],
  ): readonly { readonly origin: string; readonly entry: AccessEntry }[] {
    const { directory, options } = this.#context;
    // Otherwise anybody could give a running app a guard, by naming its host.
    const served = (options.cluster?.access?.live ?? []).flatMap((object) => routingOf(object).hosts);
    const known = [...served, ...own.filter(isSettled).flatMap((entry) => entry.hosts)];
    const added = hosts.filter((host) => !known.includes(host));
    const isNew = options.cluster?.record === undefined && own.length === 0;
    return this.#others.flatMap(([namespace, { project, services, ...rest }]) => {
      const namesakes = predecessorsOf(
        { ...rest, project, services },
        { name: serviceLabelValue(service.name), hosts },
        present,
      );
      return Object.entries(services)
        .filter(([key, entry]) => {
          const isRenamed = isNew && rest.directory === directory && namesakes.includes(key);
          return restricts(entry) && (isRenamed || entry.hosts.some((host) => added.includes(host)));
        })
        .map(([key, entry]) => ({
          origin: `${key} in the project ${namespace}`,
          entry: { ...entry, flags: { ...project.flags, ...entry.flags } },
        }));
    });
  }
}
