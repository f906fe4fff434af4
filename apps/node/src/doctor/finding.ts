/** The checks of `revoada doctor`, in the order of its report. */
export const checkNames = [
  "kernel",
  "cgroups",
  "disk",
  "sync",
  "clock",
  "address",
  "network",
  "paths",
  "ports",
  "firewall",
  "programs",
  "standby",
  "containers",
  "node",
] as const;

export type CheckName = (typeof checkNames)[number];

/** One result of a check. Only `failed` stops `init` and `join`. */
export type Finding =
  | { readonly state: "ok"; readonly detail: string }
  | { readonly state: "warning" | "failed" | "skipped"; readonly detail: string; readonly remedy: string };

export type NamedFinding = Finding & { readonly check: CheckName };

export function ok(detail: string): Finding {
  return { state: "ok", detail };
}

export function warning(detail: string, remedy: string): Finding {
  return { state: "warning", detail, remedy };
}

export function failed(detail: string, remedy: string): Finding {
  return { state: "failed", detail, remedy };
}

export function needsRoot(what: string): Finding {
  return { state: "skipped", detail: `only root can ${what}`, remedy: "run this command as root" };
}

/** The problems, or else one finding that all is well. */
export function orOk(problems: readonly Finding[], detail: string): readonly Finding[] {
  return problems.length > 0 ? problems : [ok(detail)];
}
