/** What the user's Docker has. */
import { messageOf } from "@revoada/utils";
import type { Caller } from "../../api/caller.ts";
import { askDocker, defaultHost, dockerHostOf, socketOf } from "./docker-api.ts";

type Texts = Readonly<Record<string, string | undefined>>;

export interface DockerVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Mountpoint: string;
  readonly CreatedAt?: string;
  readonly Options?: Texts | null;
}

export interface DockerContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly State: string;
  readonly Labels?: Texts | null;
  readonly Mounts?: readonly { readonly Name?: string; readonly Source: string; readonly Destination: string }[] | null;
}

export interface DockerInventory {
  readonly host: string;
  readonly volumes: readonly DockerVolume[];
  /** The newest first. */
  readonly containers: readonly DockerContainer[];
  /** Why the directories of its volumes cannot be copied from here, as a clause. */
  readonly obstacle?: string | undefined;
  /** Why it has not answered. The lists are then empty. */
  readonly failure?: { readonly why: string; readonly isAbsent: boolean };
}

function obstacleOf(host: string, securityOptions: readonly string[]): string | undefined {
  if (socketOf(host) === undefined) return `Docker is on another machine, at ${host}`;
  const shiftsOwners = securityOptions.some((option) => /^name=(rootless|userns)\b/.test(option));
  return shiftsOwners ? "Docker runs in a user namespace, so its files have other owners here" : undefined;
}

/** Rejects only if the user interrupts. */
export async function readDocker(caller: Caller): Promise<DockerInventory> {
  let host = defaultHost;
  try {
    host = await dockerHostOf(caller);
    const { Volumes: volumes } = await askDocker<{ Volumes: DockerVolume[] | null }>(caller, host, "/volumes");
    const [containers, info] = await Promise.all([
      askDocker<DockerContainer[]>(caller, host, "/containers/json?all=1"),
      askDocker<{ SecurityOptions?: string[] | null }>(caller, host, "/info"),
    ]);
    const obstacle = obstacleOf(host, info.SecurityOptions ?? []);
    return { host, volumes: [...(volumes ?? [])], containers: [...containers], obstacle };
  } catch (error) {
    caller.signal.throwIfAborted();
    const { code = "" } = error as NodeJS.ErrnoException;
    const failure = { why: messageOf(error), isAbsent: ["ENOENT", "ENOTDIR", "ECONNREFUSED"].includes(code) };
    return { host, volumes: [], containers: [], failure };
  }
}

/** A label that Compose gives its containers, such as `service`. */
export function composeLabel({ Labels: labels }: DockerContainer, name: string): string | undefined {
  return labels?.[`com.docker.compose.${name}`];
}

export function isActive({ State: state }: DockerContainer): boolean {
  return !["created", "exited", "dead"].includes(state);
}

/** Docker names such a volume by 32 random bytes. */
export function isAnonymous(name = ""): boolean {
  return /^[\da-f]{64}$/.test(name);
}
