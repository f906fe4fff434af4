import { type ServiceKey, serviceKey } from "./service-key.ts";

/** Something that would stay down after the loss of one machine. */
export interface Risk {
  /** Such as `quorum` or `volume/default/data`. The same on every node, also after its pods were replaced. */
  readonly id: string;
  /** The names of the machines of which each one's loss would cause it. */
  readonly nodes: readonly string[];
  /** What would stay down, and why. It may contain names that users chose. */
  readonly message: string;
  /** The command or change that removes the risk. */
  readonly remedy: string;
  /** True if an administrator has accepted it. */
  readonly isAccepted: boolean;
  /**
   * What would not work, as `program/KIND/NAMESPACE/NAME` with the kind in lower case, `pod/NAMESPACE/NAME`, `volume/NAMESPACE/CLAIM`,
   * `ingress/NAMESPACE/NAME` or `address/IP`. A scheduled program of another face is also named as `FACE/NAME` or `FACE/NAMESPACE/NAME`.
   * Absent on a single machine, whose loss takes everything.
   */
  readonly affects?: readonly string[] | undefined;
}

/** An assumption on which survival depends, and which nothing has confirmed. */
export interface RiskDoubt {
  /** Reads after "not known:", such as `whether node b has the files of /etc/app`. It may contain names that users chose. */
  readonly message: string;
  /** The names of the machines whose loss it concerns. */
  readonly nodes: readonly string[];
  /** As in {@link Risk.affects}. Absent if it concerns everything. */
  readonly affects?: readonly string[] | undefined;
}

/** A weakness that the loss of one machine would not show, such as data with no backup. It can be accepted like a risk. */
export type RiskWarning = Pick<Risk, "id" | "message" | "remedy" | "isAccepted"> & {
  /** True if it is about data that no scheduled backup will save, or complain of. Notifications tell of such a warning. */
  readonly isUnattended?: boolean | undefined;
};

/** Whether the cluster would survive the loss of any one machine. */
export interface RiskReport {
  /** `survives` allows for accepted risks. `unknown` has empty lists, which say nothing about earlier risks. */
  readonly state: "survives" | "at-risk" | "unknown";
  /** One line that names no program, such as `survives the loss of any one machine`. It counts the doubts. */
  readonly summary: string;
  /** The names of the machines whose loss was examined. */
  readonly nodes: readonly string[];
  readonly risks: readonly Risk[];
  /** Absent if there are none. They do not change `state`, so show them wherever that is shown. */
  readonly doubts?: readonly RiskDoubt[] | undefined;
  /** Absent if there are none. They change neither `state` nor `summary`. */
  readonly warnings?: readonly RiskWarning[] | undefined;
}

/** The cluster's risks, on any node. */
export interface ClusterRisks {
  /**
   * The report for the present state. If the state has changed, it waits for a new one, by default for 10 s. Never rejects: without a quorum or an
   * answer in time, the state is `unknown`. It is cheap while nothing changes, so it may be polled.
   */
  report(options?: { readonly waitMs?: number }): Promise<RiskReport>;
}

/** Offered by the service `risks` of `@revoada/what-if`. */
export const risksKey: ServiceKey<ClusterRisks> = serviceKey("revoada.risks");
