/** The answer to "what if these machines died now?". Plain data: `revoada what-if -o json` prints it. */
import type { RiskDoubt } from "@revoada/fabric";

/** Something that would stay down until a person acts or the machine returns. */
export interface Outage {
  /**
   * Names the thing, whichever machine is lost and whatever its pods are called today: `quorum`, `program/deployment/default/web`,
   * `volume/default/data`, `path/default/srv/photos`, `address/192.0.2.10`, `ingress/default/web`, `backup/repository`.
   */
  readonly id: string;
  readonly kind: "quorum" | "program" | "address" | "volume" | "ingress" | "backup";
  /** For people, such as `Deployment default/web`. */
  readonly subject: string;
  readonly reason: OutageReason;
  /** Lower case, without a full stop. */
  readonly cause: string;
  /** The command or change that prevents it. */
  readonly remedy: string;
  /** The id of another outage of the same prediction that causes this one, such as a program's volume, or `quorum`. */
  readonly causedBy?: string | undefined;
  /** True for a volume that has a whole copy, and waits only because it has no `maxLoss`. As a risk, it counts as accepted. */
  readonly isIntended?: boolean | undefined;
  /** The programs and pods that it takes down, as in `Risk.affects` of `@revoada/fabric`. */
  readonly affects?: readonly string[] | undefined;
}

/** An assumption that the owner should check. */
export type Doubt = Omit<RiskDoubt, "nodes">;

/** The class of a cause. Unlike its text, it does not change with names and numbers. Later releases may add some. */
export type OutageReason =
  | "no-quorum"
  | "no-master"
  | "not-replaced"
  | "unschedulable"
  | "preempted"
  | "admission"
  | "configuration"
  | "image"
  | "memory"
  | "local-volume"
  | "host-path"
  | "device"
  | "only-machine"
  | "only-repository"
  | "shared-volume"
  | "no-copy"
  | "needs-consent"
  | "no-holder"
  | "network";

/** Whether the cluster could still decide anything. */
export interface QuorumForecast {
  readonly remains: boolean;
  /** The names of today's voters. */
  readonly voters: readonly string[];
  /** Those of them that could still vote. */
  readonly remaining: readonly string[];
  readonly needed: number;
  /** The voters once the leader has replaced the lost ones. */
  readonly votersAfter: readonly string[];
  /** About how long writes pause. Absent without a quorum. */
  readonly awayMs?: number | undefined;
}

/** What becomes of one thing that the loss affects. */
export interface Forecast {
  /** As in {@link Outage.id}. The pods of one program share it. */
  readonly id: string;
  readonly subject: string;
  /** `ends`: it belongs to its machine, as the pod of a DaemonSet does. For `down`, an outage has the same id. */
  readonly outcome: "moves" | "ends" | "down";
  readonly from: string;
  readonly to?: string | undefined;
  /** About how long until it is started there. A program's own start and the pull of an image come on top. */
  readonly awayMs?: number | undefined;
}

/** One pod of a program. */
export interface ProgramForecast extends Forecast {
  /** Such as `kubernetes` or `nomad`. */
  readonly face: string;
  readonly namespace: string;
  /** The name of today's pod. */
  readonly pod: string;
  /** The images that the new node would have to pull. */
  readonly pulls?: readonly string[] | undefined;
}

/** One PersistentVolumeClaim. */
export interface VolumeForecast extends Forecast {
  readonly type: "local" | "shared" | "standby";
  /** The writes of about this long would be lost. It is no bound: under load, the failover can report more. */
  readonly lostWritesMs?: number | undefined;
}

/** A DNS record that would lead to a lost machine, if the host has one for each address of its Ingress. No name is resolved. */
export interface DeadRecord {
  readonly host: string;
  readonly address: string;
  /** The machine that has the address. */
  readonly from: string;
  /** The host's other addresses. Without any, no visitor gets in. */
  readonly remaining: readonly string[];
}

/** What would happen if some machines died now, together. */
export interface Prediction {
  /** Their names, sorted. */
  readonly lost: readonly string[];
  /** True if `outages` is empty. */
  readonly survives: boolean;
  readonly quorum: QuorumForecast;
  readonly programs: readonly ProgramForecast[];
  readonly addresses: readonly Forecast[];
  readonly volumes: readonly VolumeForecast[];
  /** Absent if there is none. */
  readonly records?: readonly DeadRecord[] | undefined;
  /** One for each id. */
  readonly outages: readonly Outage[];
  /** What the prediction had to assume, one sentence each. */
  readonly unknowns: readonly string[];
  /** Those of them that an ordinary cluster does not have. */
  readonly doubts?: readonly Doubt[] | undefined;
}
