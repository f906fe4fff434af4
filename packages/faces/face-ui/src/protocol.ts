/** All that the server sends to a browser. Private: both ends come from one package. */
import type {
  App,
  AppChange,
  AppUrl,
  Incident,
  OverviewAddress,
  OverviewBackup,
  OverviewHealth,
  OverviewVolume,
  ReplicaKind,
  RiskReport,
} from "@revoada/fabric";
import type { RowState, Instance, Labels, Program, ProgramName, Tone } from "@revoada/workload/internal/objects";

export type { RowState, Instance, Labels, Program, ProgramName, Tone };

export interface Row {
  readonly id: string;
}

export interface Summary extends Row {
  readonly user: string;
  /** The node that serves the page. */
  readonly node: string;
  /** The cluster's time, rounded down. A browser's clock may be wrong. */
  readonly nowMs: number;
  readonly maySeeMachines: boolean;
  readonly maySeeBackup: boolean;
  /** The parts that could not be read, such as `volumes`. */
  readonly unread: readonly string[];
  readonly stale?: OverviewHealth["stale"];
  readonly health?: OverviewHealth | undefined;
  readonly risks?: RiskReport | undefined;
  readonly backup?: OverviewBackup | undefined;
  /** Why the state of no app is known. */
  readonly appsUnknown?: string | undefined;
}

export interface Machine extends Row, RowState {
  readonly name: string;
  readonly zone: string;
  readonly role: string;
  readonly replica: ReplicaKind;
  readonly isLeader: boolean;
  readonly isAlive: boolean;
  readonly version: string;
  readonly addresses: readonly string[];
  readonly labels: Labels;
  readonly servesPage: boolean;
}

/** Has the id of its machine. The shares are in percent. */
export interface Load extends Row {
  readonly cpu: number;
  readonly memory: number;
  readonly disk?: number | undefined;
  readonly cores: number;
  readonly memoryBytes: number;
}

export interface ProgramEvent extends Row {
  readonly about: string;
  readonly reason: string;
  readonly message: string;
  readonly isWarning: boolean;
  readonly timeMs: number;
}

export interface AppCertificate extends RowState {
  readonly issuer?: string | undefined;
  readonly expiresMs?: number | undefined;
}

export interface AppLink extends Pick<AppUrl, "url" | "address" | "status"> {
  /** Absent without TLS. */
  readonly certificate?: AppCertificate | undefined;
}

/** What a user may see of an app. `backup` and `survival` are absent without the rights for them. */
export interface AppRow
  extends
    Row,
    Pick<
      App,
      "name" | "state" | "sinceMs" | "planned" | "unchecked" | "isMuted" | "mutedUntilMs" | "backup" | "survival"
    > {
  /** The first broken link. */
  readonly why?: string | undefined;
  readonly urls: readonly AppLink[];
  /** Ends with the present state. Absent until it is read. */
  readonly history?: readonly AppChange[] | undefined;
}

/** The tables of `api/cluster`. */
export interface ClusterTables {
  readonly summary: readonly Summary[];
  readonly machines: readonly Machine[];
  readonly loads: readonly Load[];
  readonly programs: readonly Program[];
  readonly instances: readonly Instance[];
  readonly apps: readonly AppRow[];
  readonly incidents: readonly Incident[];
  readonly volumes: readonly (Row & OverviewVolume)[];
  readonly addresses: readonly (Row & OverviewAddress)[];
}

/** The tables of `api/events`. */
export interface EventTables {
  readonly events: readonly ProgramEvent[];
}

/** One line of a stream. An empty one shows that the node is still there. */
export interface Message {
  /** The first message has all tables whole. */
  readonly tables?: Readonly<Record<string, { readonly put: readonly Row[]; readonly gone: readonly string[] }>>;
  /** Output of a program. */
  readonly text?: string;
  /** The output comes faster than it is sent. */
  readonly isBehind?: boolean;
  /** Why the stream ends. */
  readonly error?: { readonly status: number; readonly message: string };
}
