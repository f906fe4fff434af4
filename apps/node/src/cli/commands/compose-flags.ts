/** The flags that the commands of `revoada compose` share. */
import { dataDirectoryFlag } from "../../config/settings.ts";
import type { ArgumentSpec, FlagSpec } from "../command.ts";

export const longFileFlag: FlagSpec = {
  name: "file",
  value: "FILE",
  summary: "a Compose file; repeatable (default: compose.yaml)",
  completes: "file",
  repeatable: true,
};
export const fileFlag: FlagSpec = { ...longFileFlag, short: "f" };

export const projectFlags: readonly FlagSpec[] = [
  {
    name: "project-name",
    short: "p",
    value: "NAME",
    summary: "the project and its namespace (default: the directory's name)",
  },
  { name: "project-directory", value: "DIR", summary: "where relative paths start", completes: "directory" },
  {
    name: "env-file",
    value: "FILE",
    summary: "variables; repeatable (default: .env)",
    completes: "file",
    repeatable: true,
  },
  { name: "profile", value: "NAME", summary: "a profile to enable; repeatable", repeatable: true },
];

export const clusterFlags: readonly FlagSpec[] = [
  {
    name: "kubeconfig",
    value: "FILE",
    summary: "default: $KUBECONFIG, ~/.kube/config, or the node on this machine",
    completes: "file",
  },
  { name: "context", value: "NAME", summary: "a context of the kubeconfig" },
  dataDirectoryFlag,
];

export const leadingFlags: readonly FlagSpec[] = [fileFlag, ...projectFlags, ...clusterFlags];

export const services: ArgumentSpec = { name: "SERVICE", required: false, repeatable: true };

export const skipSnapshotFlag: FlagSpec = { name: "skip-snapshot", summary: "take no point of the history first" };
export const skipHostCheckFlag: FlagSpec = {
  name: "skip-host-check",
  summary: "do not visit the hosts; for a machine that reaches only the API",
};
export const formatFlag: FlagSpec = {
  name: "format",
  value: "FORMAT",
  summary: "as in Compose",
  choices: ["table", "json"],
};
export const atFlag: FlagSpec = {
  name: "at",
  value: "WHEN",
  summary: "as it was at a point of the history: a number, an age such as 2h, or a time",
};

/** A switch of Compose for what happens here anyway. */
export function implied(name: string, short?: string): FlagSpec {
  return { name, ...(short !== undefined && { short }), summary: "as in Compose; always on" };
}

/** Who may visit. A project keeps these too, also through `down --volumes`, a rollback and a restore. */
export const accessFlags: readonly FlagSpec[] = [
  {
    name: "login",
    value: "[SERVICE=]USER",
    summary: "demand a password of visitors, which is asked for or read from stdin; repeatable",
    repeatable: true,
  },
  {
    name: "allow",
    value: "[SERVICE=]NETWORKS",
    summary: "admit only these, such as lan,100.64.0.0/10; repeatable",
    repeatable: true,
  },
  {
    name: "public",
    value: "SERVICE",
    summary: "admit anybody, whatever its labels or the project's settings say; repeatable",
    repeatable: true,
  },
];

/** The settings that a project keeps. */
export const settingFlags: readonly FlagSpec[] = [
  {
    name: "host",
    value: "SERVICE[:PORT]=HOST",
    summary: "serve a service at https://HOST; repeatable",
    repeatable: true,
  },
  {
    name: "check",
    value: "SERVICE=PATH",
    summary: "the path at which its hosts are checked (default: /), or off; repeatable",
    repeatable: true,
  },
  { name: "size", value: "SIZE", summary: "a limit for the project's data, such as 20Gi (default: none)" },
  {
    name: "max-loss",
    value: "DURATION",
    summary: "fail over after a crash without asking, if that loses at most this much (default: none)",
  },
  { name: "history", summary: "fail if the data can have no history" },
  { name: "no-history", summary: "remove that setting" },
  {
    name: "storage-class",
    value: "NAME",
    summary: "keep the data in this class; local-path has no copy and no history",
  },
  {
    name: "pull-secret",
    value: "NAME",
    summary: "a Secret with logins for registries (default: those of docker login)",
  },
  { name: "address", value: "IP", summary: "the floating address of the published ports" },
  {
    name: "node",
    value: "[SERVICE=]NODE",
    summary: "the node that has the absolute paths and devices; repeatable",
    repeatable: true,
  },
  {
    name: "volume",
    value: "VOLUME:KEY=VALUE",
    summary: "a setting of one volume, such as media:nfs=nas:/media; repeatable",
    repeatable: true,
  },
];
