import { type Aim, atLeast, atMost } from "../aim.ts";
import type { Figures } from "../figures.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, ratio, ratioOfRounds, words } from "../table.ts";
import type { Standing } from "../turns.ts";
import type { FaceFigures } from "./faces.ts";

const programs = ["native", "kubernetes", "log", "etcd"] as const;

export function facesTable({ writes, reads }: FaceFigures): string {
  const cell = (standing: Standing | undefined): string => {
    if (standing === undefined) return "no etcd";
    return `${figure(standing.perSecond)} (${milliseconds(standing.p50Ms)})`;
  };
  const rows = [...writes.map((each) => ["writes", each] as const), ...reads.map((each) => ["reads", each] as const)];
  return markdownTable(
    [words(""), "callers", ...programs, "native to etcd", "with lease reads", "kubernetes to etcd"],
    rows.map(([what, { callers, standings }]) => [
      what,
      figure(callers),
      ...programs.map((name) => cell(standings[name])),
      ratio(standings["native"]?.ratios["etcd"]),
      what === "reads" ? ratio(standings["leased"]?.ratios["etcd"]) : "",
      ratio(standings["kubernetes"]?.ratios["etcd"]),
    ]),
  );
}

export function faceCostsTable({ writes }: FaceFigures): string {
  const rows = writes.map(({ callers, standings }) => [
    figure(callers),
    ...programs.map((name) => {
      const standing = standings[name];
      if (standing === undefined) return "no etcd";
      return `${figure(standing.leaderCpuSeconds, 1)} / ${figure(standing.allCpuSeconds, 1)}`;
    }),
    ratioOfRounds(standings["native"]?.cpuRatios?.["log"]),
    mebibytes(standings["native"]?.residentBytes),
    mebibytes(standings["kubernetes"]?.residentBytes),
    mebibytes(standings["etcd"]?.residentBytes),
  ]);
  return markdownTable(["callers", ...programs, "native to log", "RSS: native", "kubernetes", "etcd"], rows);
}

export function compactingTable({ compacting = [] }: FaceFigures): string {
  const rows = compacting.map(({ callers, standings: { native, log } }) => [
    figure(callers),
    figure(native?.perSecond),
    ...[native, log].map((one) => `${figure(one?.leaderCpuSeconds, 1)} / ${figure(one?.allCpuSeconds, 1)}`),
    ratioOfRounds(native?.cpuRatios?.["log"]),
    mebibytes(native?.residentBytes),
  ]);
  return markdownTable(["callers", "writes/s", "native", "log", "native to log", "RSS"], rows);
}

export function faceAims({ faces }: Figures): readonly Aim[] {
  const native = (of: "writes" | "reads", callers: number): Standing | undefined =>
    faces?.[of].find((each) => each.callers === callers)?.standings["native"];
  const log = faces?.writes.find((each) => each.callers === 1)?.standings["log"];
  const one = native("writes", 1);
  const leased = faces?.reads.find((each) => each.callers === 1)?.standings["leased"];
  const slower = one === undefined || log === undefined ? undefined : one.p50Ms / log.p50Ms;
  const heaviest = faces?.writes.at(-1)?.standings;
  const relative = (name: "allCpuSeconds" | "residentBytes", to: string): number | undefined => {
    const [own, other] = [heaviest?.["native"]?.[name], heaviest?.[to]?.[name]];
    return own === undefined || other === undefined ? undefined : own / other;
  };
  const cpuRounds = heaviest?.["native"]?.cpuRatios?.["log"];
  // Figures that were recorded earlier have no rounds.
  const cpu = cpuRounds === undefined ? relative("allCpuSeconds", "log") : median(cpuRounds);
  return [
    atLeast(1, "writes/s through a daemon, 1 caller: as many as etcd", native("writes", 1)?.ratios["etcd"]),
    atLeast(3, "the same, 100 callers: 3 times etcd", native("writes", 100)?.ratios["etcd"]),
    atLeast(3, "the same, 1,000 callers: 3 times etcd", native("writes", 1000)?.ratios["etcd"]),
    atLeast(3, "reads/s through a daemon, 100 callers: 3 times etcd", native("reads", 100)?.ratios["etcd"]),
    atLeast(3, "the same, 1 caller: 3 times etcd", native("reads", 1)?.ratios["etcd"]),
    atLeast(3, "the same with --lease-reads: 3 times etcd", leased?.ratios["etcd"]),
    atMost(1.7, "p50 of a write, 1 caller: at most 1.7 times the log alone", slower),
    atMost(4, "CPU per write: at most 4 times the log alone", cpu),
    atMost(1.5, "RSS under load: at most 1.5 times etcd", relative("residentBytes", "etcd")),
  ];
}
