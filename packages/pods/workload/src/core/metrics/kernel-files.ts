/** Parses the statistics of Linux: cgroups of both versions, and `/proc`. */
import { type DiskTraffic, type InterfaceTraffic, per, type Traffic, type Usage } from "./samples.ts";

/** The text of a file; empty if there is none. */
type Read = (name: string) => string;

/** `USER_HZ`, the unit of CPU times in `/proc` and `cpuacct.stat`. */
export const ticksPerSecond = 100;
const sectorBytes = 512;

const rowsOf = (text: string): readonly (readonly string[])[] =>
  text
    .split("\n")
    .filter(Boolean)
    .map((line) => line.trim().split(/\s+/));

const numberOf = (text = ""): number | undefined => (/^\d+\s*$/.test(text) ? Number(text) : undefined);

/** Looks values up in a text of `name value` lines. */
function fieldsOf(text: string): (name: string) => number | undefined {
  const lines = `\n${text}`;
  return (name) => {
    const at = lines.indexOf(`\n${name} `);
    return at < 0 ? undefined : Number.parseInt(lines.slice(at + name.length + 2), 10);
  };
}

function groupCpu(read: Read): Usage {
  const stat = fieldsOf(read("cpu.stat"));
  const ticks = fieldsOf(read("cpuacct.stat"));
  const [quota, period] = (read("cpu.max") || `${read("cpu.cfs_quota_us")} ${read("cpu.cfs_period_us")}`)
    .split(" ")
    .map((one) => numberOf(one));
  const weight = numberOf(read("cpu.weight"));
  return {
    cpuSeconds: per(stat("usage_usec"), 1e6) ?? per(numberOf(read("cpuacct.usage")), 1e9),
    userSeconds: per(stat("user_usec"), 1e6) ?? per(ticks("user"), ticksPerSecond),
    systemSeconds: per(stat("system_usec"), 1e6) ?? per(ticks("system"), ticksPerSecond),
    periodMicroseconds: period,
    shares: weight === undefined ? numberOf(read("cpu.shares")) : Math.floor(2 + ((weight - 1) * 262_142) / 9999),
    ...(quota !== undefined && {
      quotaMicroseconds: quota,
      periods: stat("nr_periods"),
      throttledPeriods: stat("nr_throttled"),
      throttledSeconds: per(stat("throttled_usec"), 1e6) ?? per(stat("throttled_time"), 1e9),
    }),
  };
}

function groupMemory(read: Read): Usage {
  const memory = numberOf(read("memory.current") || read("memory.usage_in_bytes"));
  if (memory === undefined) return {};
  const stat = fieldsOf(read("memory.stat"));
  const limit = numberOf(read("memory.max") || read("memory.limit_in_bytes")) ?? 0;
  return {
    memory,
    workingSet: Math.max(0, memory - (stat("total_inactive_file") ?? stat("inactive_file") ?? 0)),
    rss: stat("total_rss") ?? stat("anon"),
    cache: stat("total_cache") ?? stat("file"),
    swap: stat("total_swap") ?? numberOf(read("memory.swap.current")),
    peakMemory: numberOf(read("memory.peak") || read("memory.max_usage_in_bytes")),
    // Version 1 has a huge number for no limit.
    memoryLimit: limit > 2 ** 62 ? 0 : limit,
    memoryKills: fieldsOf(read("memory.events") || read("memory.oom_control"))("oom_kill"),
    pageFaults: stat("total_pgfault") ?? stat("pgfault"),
    majorPageFaults: stat("total_pgmajfault") ?? stat("pgmajfault"),
  };
}

/** `read` takes the name of a file of either cgroup version. */
export function groupUsage(read: Read): Usage {
  const processes = read("cgroup.procs").match(/\d+/g)?.length;
  return { ...groupCpu(read), ...groupMemory(read), processes, threads: numberOf(read("pids.current")) };
}

/** `devices` is the result of {@link machineDisks}. */
export function groupDisks(read: Read, devices: ReadonlyMap<string, DiskTraffic>): readonly DiskTraffic[] {
  const unified = read("io.stat");
  const bytes = read("blkio.throttle.io_service_bytes_recursive");
  const calls = read("blkio.throttle.io_serviced_recursive");
  return [...new Set((unified || bytes).match(/^\d+:\d+/gm))].flatMap((number) => {
    const device = devices.get(number)?.device;
    if (device === undefined) return [];
    const row = rowsOf(unified).find(([first]) => first === number);
    const value = (key: string, legacy: string, operation: string): number | undefined =>
      numberOf(row?.find((one) => one.startsWith(key))?.slice(key.length)) ??
      fieldsOf(legacy)(`${number} ${operation}`);
    return {
      device,
      reads: value("rios=", calls, "Read"),
      writes: value("wios=", calls, "Write"),
      readBytes: value("rbytes=", bytes, "Read"),
      writtenBytes: value("wbytes=", bytes, "Write"),
    };
  });
}

/** The devices of `/proc/diskstats` that have been used, by `MAJOR:MINOR`. */
export function machineDisks(text: string): ReadonlyMap<string, DiskTraffic> {
  const disks = new Map<string, DiskTraffic>();
  for (const [major, minor, name, ...counters] of rowsOf(text)) {
    const { 0: reads = 0, 2: read = 0, 4: writes = 0, 6: written = 0 } = counters.map(Number);
    const bytes = { readBytes: read * sectorBytes, writtenBytes: written * sectorBytes };
    if (reads + writes > 0) disks.set(`${major}:${minor}`, { device: `/dev/${name}`, reads, writes, ...bytes });
  }
  return disks;
}

/** From `/proc/stat`. Waiting for a disk is idle time, stolen time is not this machine's, and that of guests is part of `user`. */
export function machineCpu(text: string): Usage {
  const [user, nice = 0, system = 0, , , irq = 0, softirq = 0] =
    /^cpu +(.*)/.exec(text)?.[1]?.split(" ").map(Number) ?? [];
  if (user === undefined) return {};
  const userSeconds = (user + nice) / ticksPerSecond;
  const systemSeconds = (system + irq + softirq) / ticksPerSecond;
  return { userSeconds, systemSeconds, cpuSeconds: (user + nice + system + irq + softirq) / ticksPerSecond };
}

/** From `/proc/meminfo`. */
export function machineMemory(text: string): Usage {
  if (text === "") return {};
  const bytes = (name: string): number => 1024 * (fieldsOf(text)(`${name}:`) ?? 0);
  return {
    memory: bytes("MemTotal") - bytes("MemFree"),
    rss: bytes("AnonPages"),
    cache: bytes("Cached") + bytes("Buffers"),
    swap: bytes("SwapTotal") - bytes("SwapFree"),
  };
}

const trafficOf = ([bytes, packets, errors, dropped]: readonly number[]): Traffic => ({
  bytes,
  packets,
  errors,
  dropped,
});

/** From `/proc/PID/net/dev`. Leaves out loopback, the node's ends of the links to pods, and unused links such as the kernel's default tunnels. */
export function interfacesOf(text: string): readonly InterfaceTraffic[] {
  return [...text.matchAll(/^ *([^\s:]+): *(\d.*)$/gm)].flatMap(([, name = "", row = ""]) => {
    const counters = row.split(/ +/).map(Number);
    if (/^(lo$|veth|cali|lxc)/.test(name) || (name !== "eth0" && !counters.some(Boolean))) return [];
    return { name, receive: trafficOf(counters), transmit: trafficOf(counters.slice(8)) };
  });
}
