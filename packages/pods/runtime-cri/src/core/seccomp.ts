/** Turns a seccomp profile in Docker's format into that of the OCI runtime specification. */

interface Filter {
  readonly caps?: readonly string[] | null;
  readonly arches?: readonly string[] | null;
  readonly minKernel?: string | null;
}

interface Rule {
  readonly name?: string | null;
  readonly names?: readonly string[] | null;
  readonly action: string;
  readonly errnoRet?: number | null;
  readonly args?: readonly object[] | null;
  readonly includes?: Filter | null;
  readonly excludes?: Filter | null;
}

/** Go writes `null` for an empty list. */
export interface DockerSeccompProfile {
  readonly defaultAction: string;
  readonly defaultErrnoRet?: number | null;
  readonly architectures?: readonly string[] | null;
  readonly archMap?:
    | readonly { readonly architecture: string; readonly subArchitectures?: readonly string[] | null }[]
    | null;
  readonly flags?: readonly string[] | null;
  readonly syscalls?: readonly Rule[] | null;
}

/** What decides which rules of a profile apply. */
export interface SeccompSubject {
  /** As Node.js names it. */
  readonly architecture: string;
  readonly kernelRelease: string;
  /** The bounding set, such as `CAP_CHOWN`. */
  readonly capabilities: readonly string[];
}

/** The names that profiles have for an architecture: in rules, and in `archMap`. */
const architectures: Readonly<Record<string, readonly [string, string]>> = {
  x64: ["amd64", "SCMP_ARCH_X86_64"],
  arm64: ["arm64", "SCMP_ARCH_AARCH64"],
  ppc64: ["ppc64le", "SCMP_ARCH_PPC64LE"],
};

function isAtLeast(release: string, version: string): boolean {
  const [major = 0, minor = 0] = release.split(".").map((part) => Number.parseInt(part, 10));
  const [leastMajor = 0, leastMinor = 0] = version.split(".").map(Number);
  return major === leastMajor ? minor >= leastMinor : major > leastMajor;
}

/** One answer for each condition that the filter has. */
function matches(filter: Filter | null | undefined, subject: SeccompSubject, architecture: string): readonly boolean[] {
  return [
    ...(filter?.caps ?? []).map((name) => subject.capabilities.includes(name)),
    ...(filter?.arches?.length ? [filter.arches.includes(architecture)] : []),
    ...(filter?.minKernel ? [isAtLeast(subject.kernelRelease, filter.minKernel)] : []),
  ];
}

/** A rule applies if all that it `includes` holds, and nothing that it `excludes`. */
export function ociSeccompOf(profile: DockerSeccompProfile, subject: SeccompSubject): object {
  const { defaultAction, defaultErrnoRet, flags, archMap, syscalls } = profile;
  const own = subject.architecture;
  const [short, long] = architectures[own] ?? [own, `SCMP_ARCH_${own.toUpperCase()}`];
  const mapped = (archMap ?? []).flatMap(({ architecture, subArchitectures }) =>
    architecture === long ? [architecture, ...(subArchitectures ?? [])] : [],
  );
  const rules = (syscalls ?? []).filter(
    ({ includes, excludes }) =>
      !matches(includes, subject, short).includes(false) && !matches(excludes, subject, short).includes(true),
  );
  return {
    defaultAction,
    defaultErrnoRet,
    flags,
    architectures: [...(profile.architectures ?? []), ...mapped],
    syscalls: rules.map(({ name, names, action, errnoRet, args }) => ({
      names: [...(name ? [name] : []), ...(names ?? [])],
      action,
      errnoRet,
      args,
    })),
  };
}
