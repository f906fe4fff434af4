import type { RunSpec } from "@revoada/fabric";
import { stringifyJson } from "@revoada/fabric/util";
import type { CriClient } from "../cri/client.ts";

const unlimited = 2n ** 64n - 1n;

interface OciSpec {
  readonly process: {
    readonly user: { readonly umask?: number };
    readonly env?: readonly string[];
    readonly rlimits?: readonly { readonly type: string }[];
  };
}

function keepLargeIntegers(_key: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown {
  return /^-?\d{16,}$/.test(source) ? BigInt(source) : value;
}

/** The OCI spec of a container, and the name of its type. */
export async function readStoredSpec(
  client: CriClient,
  id: string,
): Promise<{ readonly typeUrl: string; readonly stored: OciSpec }> {
  const { typeUrl, value } = (await client.call("Get", { id })).container.spec;
  return { typeUrl, stored: JSON.parse(value, keepLargeIntegers) as OciSpec };
}

/** Sets what CRI has no field for. containerd stores the OCI spec of a created container, and reads it again at the start. */
export async function amendStoredSpec(client: CriClient, id: string, { container, user = {} }: RunSpec): Promise<void> {
  if (container?.docker === undefined) return;
  const rlimits = Object.entries(container.docker.ulimits ?? {}).map(([name, { soft, hard }]) => ({
    type: `RLIMIT_${name.toUpperCase()}`,
    soft: soft < 0 ? unlimited : soft,
    hard: hard < 0 ? unlimited : hard,
  }));
  const { umask } = container.docker;
  if (rlimits.length === 0 && user.gid === undefined && umask === undefined) return;
  const { typeUrl, stored } = await readStoredSpec(client, id);
  const others = (stored.process.rlimits ?? []).filter(({ type }) => !rlimits.some((one) => one.type === type));
  // With an explicit group, Docker leaves out the groups that the user has in the image.
  const groups = user.gid === undefined ? {} : { additionalGids: [user.gid, ...(user.groups ?? [])] };
  const amended = {
    ...stored.process,
    user: { ...stored.process.user, ...groups, ...(umask !== undefined && { umask }) },
    rlimits: [...others, ...rlimits],
  };
  const value = stringifyJson({ ...stored, process: amended });
  await client.call("Update", { container: { id, spec: { typeUrl, value } }, updateMask: { paths: ["spec"] } });
}
