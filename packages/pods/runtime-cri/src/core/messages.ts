/** A CRI message that is only built and sent. `cri/schema.ts` defines its fields. */
export type Message = Readonly<Record<string, unknown>>;

type Strings = Readonly<Record<string, string>>;
type Integer = { readonly value: number } | null;

export const sandboxReady = 0;
export const containerState = { created: 0, running: 1, exited: 2, unknown: 3 } as const;

export interface SandboxItem {
  readonly id: string;
  readonly metadata: { readonly uid: string; readonly attempt: number };
  readonly state: number;
  readonly labels: Strings;
  readonly annotations: Strings;
}

export interface ContainerItem {
  readonly id: string;
  readonly sandboxId: string;
  readonly metadata: { readonly name: string; readonly attempt: number };
  readonly image: { readonly image: string } | null;
  readonly imageRef: string;
  readonly state: number;
  /** In nanoseconds. */
  readonly createdAt: number;
}

export interface ContainerStatus {
  readonly status: Pick<ContainerItem, "id" | "metadata" | "imageRef" | "state"> & {
    /** Nanoseconds since the Unix epoch; 0 if it never started. */
    readonly startedAt: number;
    readonly finishedAt: number;
    readonly exitCode: number;
    readonly reason: string;
    readonly labels: Strings;
    readonly annotations: Strings;
  };
  readonly info: Strings;
}

export interface Image {
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  readonly size: number;
  readonly uid: Integer;
  readonly username: string;
  readonly pinned: boolean;
}

export interface SnapshotMount {
  readonly type: string;
  readonly source: string;
  readonly options: readonly string[];
}

interface ContainerStatistics {
  readonly attributes: { readonly id: string };
  readonly cpu: { readonly usageCoreNanoSeconds: Integer } | null;
  readonly memory: { readonly workingSetBytes: Integer } | null;
  readonly writableLayer: { readonly usedBytes: Integer; readonly inodesUsed: Integer } | null;
}

/** The response of each CRI method. */
export interface Responses {
  readonly Version: { readonly runtimeName: string; readonly runtimeVersion: string };
  readonly Status: { readonly info: Strings };
  readonly RunPodSandbox: { readonly id: string };
  readonly StopPodSandbox: unknown;
  readonly RemovePodSandbox: unknown;
  readonly PodSandboxStatus: {
    readonly status: { readonly state: number; readonly network: { readonly ip: string } | null };
    readonly info: Strings;
  };
  readonly ListPodSandbox: { readonly items: readonly SandboxItem[] };
  readonly CreateContainer: { readonly id: string };
  readonly StartContainer: unknown;
  readonly StopContainer: unknown;
  readonly UpdateContainerResources: unknown;
  readonly RemoveContainer: unknown;
  readonly ReopenContainerLog: unknown;
  readonly ListContainers: { readonly items: readonly ContainerItem[] };
  readonly ContainerStatus: ContainerStatus;
  readonly ListContainerStats: { readonly items: readonly ContainerStatistics[] };
  readonly Exec: { readonly url: string };
  readonly Attach: { readonly url: string };
  readonly PortForward: { readonly url: string };
  readonly ImageStatus: { readonly image: Image | null; readonly info: Strings };
  readonly PullImage: { readonly id: string };
  readonly RemoveImage: unknown;
  readonly ListImages: { readonly items: readonly Image[] };
  readonly ImageFsInfo: { readonly items: readonly { readonly fsId: { readonly mountpoint: string } }[] };
  readonly Mounts: { readonly items: readonly SnapshotMount[] };
  readonly View: { readonly items: readonly SnapshotMount[] };
  readonly Remove: unknown;
  readonly Get: { readonly container: { readonly spec: { readonly typeUrl: string; readonly value: string } } };
  readonly Update: unknown;
  readonly ExecProcess: unknown;
  readonly Start: unknown;
  readonly Wait: { readonly exitStatus: number };
  readonly Kill: unknown;
  readonly ResizePty: unknown;
  readonly CloseIO: unknown;
  readonly DeleteProcess: unknown;
}
