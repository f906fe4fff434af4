import type { AppsReport, FaceUser, Incident } from "@revoada/fabric";
import type { Authorizer } from "@revoada/workload/internal/controller";
import { type StoredProgram, textAt } from "@revoada/workload/internal/objects";
import type { StoredInstance } from "@revoada/workload/internal/programs";
import type { ClusterTables, EventTables, Instance, Program, Summary, Tone } from "../protocol.ts";
import { type AppRights, appRows, maySeeAnyFault } from "./apps/rows.ts";
import type { Observer } from "./observer.ts";

const maxEvents = 50;
/** A finer time would have the summary sent with every message. */
const clockStepMs = 10_000;
const severity: readonly Tone[] = ["bad", "warning", "good", "idle"];

/** Stands for an owner that does not exist, is of an unknown kind, or that the user may not list. */
function programsOfPods(instances: readonly Instance[], known: readonly Program[]): readonly Program[] {
  const ids = new Set(known.map(({ id }) => id));
  const worstLast = instances
    .filter(({ program }) => !ids.has(program.id))
    .toSorted(
      (one, other) =>
        Number(other.isFinished) - Number(one.isFinished) || severity.indexOf(other.tone) - severity.indexOf(one.tone),
    );
  const rows = worstLast.map(
    ({ program, state, tone }) => [program.id, { ...program, state, tone, labels: {} }] as const,
  );
  return [...new Map(rows).values()];
}

/** The reason of a pod whose app was asked may be the app's fault. */
function withoutFaults(incident: Incident, rights: AppRights): Incident {
  const programs = incident.programs.map((one) =>
    one.check === undefined || maySeeAnyFault(one.namespace, rights) ? one : { ...one, reason: undefined },
  );
  return { ...incident, programs };
}

/** What RBAC lets one user see of the cluster. It caches verdicts, so it serves one moment only. */
export class UserView {
  readonly user: FaceUser;
  readonly #observer: Observer;
  readonly #authorizer: Authorizer;
  readonly #verdicts = new Map<string, boolean>();

  constructor(observer: Observer, authorizer: Authorizer, user: FaceUser) {
    this.#observer = observer;
    this.#authorizer = authorizer;
    this.user = user;
  }

  /** Machines come with their health and incidents. */
  get maySeeMachines(): boolean {
    return this.#mayList("nodes");
  }

  cluster(node: string): ClusterTables {
    const { loads = [], incidents = [], volumes = [], addresses = [], certificates } = this.#observer.polled;
    const programs = this.#programs().map(({ row }) => row);
    const instances = this.#instances().map((one) =>
      this.#mayReadLogs(one) ? one.row : { ...one.row, containers: [] },
    );
    const allPrograms = [...programs, ...programsOfPods(instances, programs)];
    const apps = this.#observer.apps();
    const rights = this.#appRights(programs, allPrograms);
    const pods = new Set(instances.map(({ id }) => id));
    const { maySeeMachines } = this;
    const maySeeUser = (user: string): boolean =>
      user.includes("/") ? this.#mayList("services", user.split("/")[0]) : maySeeMachines;
    return {
      summary: [this.#summary(node, apps)],
      machines: maySeeMachines ? this.#observer.machines() : [],
      loads: maySeeMachines ? loads : [],
      incidents: maySeeMachines
        ? incidents.map((incident) => this.#narrowed(withoutFaults(incident, rights), pods))
        : [],
      programs: allPrograms,
      instances,
      apps: appRows(apps.apps, rights, { cache: this.#observer.cache, certificates, nowMs: this.#observer.nowMs() }),
      volumes: volumes
        .filter(({ namespace }) => this.#mayList("persistentvolumeclaims", namespace))
        .map((volume) => ({
          ...volume,
          id: `${volume.namespace}/${volume.name}`,
          users: volume.users.filter((pod) => pods.has(`${volume.namespace}/${pod}`)),
        })),
      addresses: addresses
        .map(({ address, users, holder, problem }) => ({
          ...{ id: address, address, users: users.filter(maySeeUser) },
          ...(maySeeMachines && { holder, problem: users.every(maySeeUser) ? problem : undefined }),
        }))
        .filter(({ users }) => users.length > 0),
    };
  }

  /** The latest events of a program and its pods. */
  events(program: string): EventTables {
    const subjects = [
      ...this.#programs().filter(({ row }) => row.id === program),
      ...this.#instances().filter(({ row }) => row.program.id === program),
    ];
    const keys = new Set(subjects.map(({ ref }) => `${ref.kind}/${ref.namespace ?? "default"}/${ref.name}`));
    const events = this.#observer.cache.list({ group: "", kind: "Event" }).flatMap(({ ref, value }) => {
      const about = textAt(value, "involvedObject", "name");
      const key = `${textAt(value, "involvedObject", "kind")}/${ref.namespace}/${about}`;
      if (!keys.has(key) || !this.#mayList("events", ref.namespace)) return [];
      const time =
        textAt(value, "lastTimestamp") || textAt(value, "eventTime") || textAt(value, "metadata", "creationTimestamp");
      return {
        ...{ id: ref.name, about, reason: textAt(value, "reason"), message: textAt(value, "message") },
        ...{ isWarning: value["type"] === "Warning", timeMs: Date.parse(time) || 0 },
      };
    });
    return { events: events.toSorted((one, other) => other.timeMs - one.timeMs).slice(0, maxEvents) };
  }

  /** The pod with this id, if the user may read its logs. */
  podWithLogs(id: string): StoredInstance | undefined {
    return this.#observer.programs().instances.find((one) => one.row.id === id && this.#mayReadLogs(one));
  }

  /** The texts of problems and risks may name the objects of any namespace, and the repository of backups. */
  get #maySeeProblems(): boolean {
    return this.maySeeMachines && this.#mayList("persistentvolumes") && this.#mayList("pods");
  }

  /** `shown` also has the owners that are known by their pods. That is not enough for an app, whose fault may quote the owner. */
  #appRights(listed: readonly Program[], shown: readonly Program[]): AppRights {
    const stored = this.#observer.programs().programs.map(({ row }) => row);
    const hidden = new Set(stored).difference(new Set(listed));
    const programs = new Set(shown.map(({ id }) => id));
    for (const { id } of hidden) programs.delete(id);
    return {
      programs,
      hiddenPrograms: [...hidden],
      maySeeProblems: this.#maySeeProblems,
      mayList: (resource, namespace, group) => this.#mayList(resource, namespace, group),
      mayGetSecret: (namespace, name) => this.#may("get", "", "secrets", "", namespace, name),
    };
  }

  #summary(node: string, apps: AppsReport): Summary {
    const { polled } = this.#observer;
    const { health, backup, risks } = polled;
    const { maySeeMachines } = this;
    const maySeeBackup = this.#mayList("persistentvolumes");
    const stale = health?.stale && { sinceMs: health.stale.sinceMs, remedy: "tell the cluster's administrator" };
    const maySeeProblems = this.#maySeeProblems;
    const problems = maySeeProblems ? (health?.problems ?? []) : [];
    const problem = backup?.problem && (maySeeProblems ? backup.problem : "backups need an administrator's attention");
    return {
      ...{ id: "summary", user: this.user.name, node, maySeeMachines, maySeeBackup, stale },
      nowMs: Math.floor(this.#observer.nowMs() / clockStepMs) * clockStepMs,
      unread: this.#observer.unread(),
      appsUnknown:
        apps.unknown && (maySeeMachines || polled.apps === undefined ? apps.unknown : "the cluster cannot tell"),
      ...(maySeeMachines && health && { health: { ...health, problems }, stale: health.stale }),
      ...(maySeeProblems && risks && { risks }),
      ...(maySeeBackup && backup && { backup: { ...backup, problem } }),
    };
  }

  #narrowed(incident: Incident, pods: ReadonlySet<string>): Incident {
    const volumes = incident.volumes?.filter(({ namespace }) => this.#mayList("persistentvolumeclaims", namespace));
    if (this.#mayList("pods")) return { ...incident, volumes };
    const programs = incident.programs.filter(({ namespace, pod, replacement = pod }) =>
      pods.has(`${namespace}/${replacement}`),
    );
    // They name pods and claims of any namespace.
    const needs = incident.needs && ["Tell the cluster's administrator."];
    return { ...incident, needs, programs, volumes, omittedPrograms: undefined };
  }

  #programs(): readonly StoredProgram[] {
    const { programs } = this.#observer.programs();
    return programs.filter(({ row, ref, resource }) =>
      this.#mayList(resource, row.face === "kubernetes" ? ref.namespace : "", ref.group),
    );
  }

  #instances(): readonly StoredInstance[] {
    return this.#observer.programs().instances.filter(({ scope }) => this.#mayList("pods", scope));
  }

  #mayReadLogs({ scope, ref }: StoredInstance): boolean {
    return ["", ref.name].some((name) => this.#may("get", "", "pods", "log", scope, name));
  }

  #mayList(resource: string, namespace = "", group = ""): boolean {
    return this.#may("list", group, resource, "", namespace, "");
  }

  #may(verb: string, group: string, resource: string, subresource: string, namespace: string, name: string): boolean {
    const key = `${verb}/${group}/${resource}/${subresource}/${namespace}/${name}`;
    const wanted = { type: "resource", verb, group, resource, subresource, namespace, name } as const;
    const verdict = this.#verdicts.get(key) ?? this.#authorizer.isAllowed(this.user, wanted);
    this.#verdicts.set(key, verdict);
    return verdict;
  }
}
