/** `/metrics/cadvisor`. Queries tell its levels apart by labels: only containers have `container` and `image`, and the machine has `id="/"`. */
import type { MetricsText } from "./metrics-text.ts";
import type {
  DiskTraffic,
  FileSystemSample,
  InterfaceTraffic,
  NodeSample,
  PodSample,
  SpaceSample,
  Usage,
} from "./samples.ts";

type Labels = Readonly<Record<string, string>>;

const usageNames = Object.entries<keyof Usage>({
  container_cpu_user_seconds_total: "userSeconds",
  container_cpu_system_seconds_total: "systemSeconds",
  container_cpu_cfs_periods_total: "periods",
  container_cpu_cfs_throttled_periods_total: "throttledPeriods",
  container_cpu_cfs_throttled_seconds_total: "throttledSeconds",
  container_spec_cpu_quota: "quotaMicroseconds",
  container_spec_cpu_period: "periodMicroseconds",
  container_spec_cpu_shares: "shares",
  container_memory_usage_bytes: "memory",
  container_memory_working_set_bytes: "workingSet",
  container_memory_rss: "rss",
  container_memory_cache: "cache",
  container_memory_swap: "swap",
  container_memory_max_usage_bytes: "peakMemory",
  container_spec_memory_limit_bytes: "memoryLimit",
  container_oom_events_total: "memoryKills",
  container_processes: "processes",
  container_threads: "threads",
});

const noLabels = { container: "", id: "/", image: "", name: "", namespace: "", pod: "" };

function addUsage(
  page: MetricsText,
  labels: Labels,
  { usage, startedMs }: Pick<PodSample, "usage" | "startedMs">,
  timeMs: number,
): void {
  page.with({ ...labels, cpu: "total" })("container_cpu_usage_seconds_total", usage.cpuSeconds);
  const add = page.with(labels);
  for (const [name, key] of usageNames) add(name, usage[key]);
  add("container_start_time_seconds", Math.floor(startedMs / 1000));
  add("container_last_seen", Math.floor(timeMs / 1000));
}

function addDisks(page: MetricsText, labels: Labels, disks: readonly DiskTraffic[]): void {
  for (const { device, reads, writes, readBytes, writtenBytes } of disks) {
    const add = page.with({ ...labels, device });
    add("container_fs_reads_total", reads);
    add("container_fs_writes_total", writes);
    add("container_fs_reads_bytes_total", readBytes);
    add("container_fs_writes_bytes_total", writtenBytes);
  }
}

function addSpace(page: MetricsText, labels: Labels, space: FileSystemSample): void {
  const add = page.with(labels);
  add("container_fs_usage_bytes", space.usedBytes);
  add("container_fs_limit_bytes", space.capacityBytes);
}

function addNetwork(page: MetricsText, labels: Labels, interfaces: readonly InterfaceTraffic[]): void {
  for (const traffic of interfaces) {
    const add = page.with({ ...labels, interface: traffic.name });
    for (const way of ["receive", "transmit"] as const) {
      add(`container_network_${way}_bytes_total`, traffic[way].bytes);
      add(`container_network_${way}_packets_total`, traffic[way].packets);
      add(`container_network_${way}_errors_total`, traffic[way].errors);
      add(`container_network_${way}_packets_dropped_total`, traffic[way].dropped);
    }
  }
}

export function addMachineSeries(page: MetricsText, sample: NodeSample, { node, images }: SpaceSample): void {
  const { machine, usage, timeMs } = sample;
  const add = page.with();
  add("machine_cpu_cores", machine.cores);
  add("machine_memory_bytes", machine.memoryBytes);
  add("container_scrape_error", Number(sample.isPartial));
  addUsage(page, noLabels, { usage, startedMs: sample.bootMs }, timeMs);
  addDisks(page, noLabels, sample.disks);
  addNetwork(page, noLabels, sample.interfaces);
  for (const disk of images?.device === node?.device ? [node] : [node, images])
    if (disk !== undefined) addSpace(page, { ...noLabels, device: disk.device }, disk.space);
}

export function addPodSeries(page: MetricsText, pod: PodSample, { images, layers }: SpaceSample, timeMs: number): void {
  const ofPod = { ...noLabels, id: `/pod${pod.uid}`, namespace: pod.namespace, pod: pod.name };
  addUsage(page, ofPod, pod, timeMs);
  // cAdvisor reports the network of the sandbox, so queries for it may require an image and a name.
  addNetwork(page, { ...ofPod, image: "sandbox", name: pod.uid }, pod.interfaces);
  for (const container of pod.containers) {
    const { name, group, image, runId } = container;
    const labels = { ...ofPod, container: name, id: group, image, name: runId };
    addUsage(page, labels, container, timeMs);
    addDisks(page, labels, container.disks);
    const layer = layers.get(`${pod.uid}/${name}`);
    if (layer !== undefined) addSpace(page, { ...labels, device: images?.device ?? "" }, layer);
  }
}
