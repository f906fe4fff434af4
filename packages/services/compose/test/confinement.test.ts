/** A key that limits, protects or changes a result reaches the node, or is refused. */
import { confinementHandler } from "@revoada/workload/internal/controller";
import { startAfterAnnotation, umaskHandler } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { checkNewerKeys } from "../src/deploy/cluster/node-support.ts";
import { node } from "./access-world.ts";
import {
  bind,
  containerOf,
  convert,
  dockerOptionsOf,
  file,
  podOf,
  refusals,
  secretValue,
  volume,
  warningsOf,
} from "./projects.ts";

const device = (permissions: string) => ({ devices: [{ source: "/dev/sdb", target: "/dev/sdb", permissions }] });
const atData = (options: object) => ({ mounts: { "/data": options } });
const gpu = (request: object) => ({ deploy: { resources: { reservations: { devices: [request] } } } });
const ofDriver = (options: object) => ({ top: { volumes: { store: { driver_opts: options } } } });

test.each([
  [{ pids_limit: 20 }, { pidsLimit: 20 }],
  [{ deploy: { resources: { limits: { pids: 30 } } } }, { pidsLimit: 30 }],
  [{ cpuset: "0-1,3" }, { cpuset: "0-1,3" }],
  [{ mem_limit: "1024", memswap_limit: "2048" }, { memorySwapBytes: 2048 }],
  [
    { blkio_config: { device_write_bps: [{ Path: "/dev/sda", Rate: "5" }] } },
    { ioLimits: { "/dev/sda": { writeBps: 5 } } },
  ],
  [device("r"), { mounts: { "/dev/sdb": { permissions: "r" } } }],
  [{ volumes: [bind("/dev/bus/usb")], device_cgroup_rules: ["c 189:* rmw"] }, { deviceRules: ["c 189:* rmw"] }],
  [{ privileged: true, security_opt: ["no-new-privileges"] }, { noNewPrivileges: true }],
  [{ extra_hosts: ["host.docker.internal=host-gateway"] }, { hostGateway: ["host.docker.internal"] }],
  [{ cgroup: "private" }, { cgroupNamespace: "private" }],
  [{ tmpfs: ["/data:noexec,mode=700,uid=5,size=1m"] }, atData({ flags: ["noexec"], mode: 0o700, uid: 5 })],
  [{ volumes: [{ type: "tmpfs", target: "/data", tmpfs: { mode: 0o750 } }] }, atData({ mode: 0o750 })],
  [{ volumes: [bind("/run/a", "/data", { bind: { create_host_path: false } })] }, atData({ mustExist: true })],
  [{ volumes: [bind("/run/a", "/data", { bind: { recursive: "readonly" } })] }, atData({ flags: ["rro"] })],
  [
    { cap_add: ["SYS_ADMIN"], volumes: [bind("/run/a", "/data", { bind: { propagation: "shared" } })] },
    atData({ flags: ["rshared"] }),
  ],
])("%j reaches the node, which must be of this release", (web, options) => {
  const result = convert({ web });
  expect(dockerOptionsOf(result)).toMatchObject(options);
  expect(warningsOf(result)).not.toContain("no effect");
  const check = (name: string) => () => {
    const status = { runtimeHandlers: [{ name: "cri" }, { name }] };
    checkNewerKeys(result, [{ apiVersion: "v1", kind: "Node", metadata: { name: "attic" }, status }]);
  };
  expect(check(umaskHandler)).toThrow("web could not start with all of its settings on these nodes: attic");
  expect(check(confinementHandler)).not.toThrow();
});

test("values that ask for nothing keep the pod as it is", () => {
  const plain = { ...device("rwm"), tmpfs: ["/run"] };
  const idle = { pids_limit: -1, memswap_limit: "-1", cpu_shares: 90, oom_score_adj: 500, tmpfs: ["/run:rw,exec"] };
  expect(podOf(convert({ web: { ...device("rw"), ...idle } }))).toEqual(podOf(convert({ web: plain })));
  expect(dockerOptionsOf(convert({ web: plain }))).toEqual({ devices: ["/dev/sdb"], imageHealthCheck: {} });
});

test("shares and scores rank the services of a project", () => {
  const result = convert({ web: {}, batch: { cpu_shares: 256, oom_score_adj: 300 }, db: { oom_score_adj: -500 } });
  const ranks = ["batch", "web", "db"].map((name) => dockerOptionsOf(result, name));
  expect(ranks.map(({ cpuWeight }) => cpuWeight)).toEqual([undefined, 4, 4]);
  expect(ranks.map(({ oomScoreDiscount }) => oomScoreDiscount)).toEqual([undefined, 300, 800]);
});

test("a seccomp profile travels with the pod, with its large numbers", () => {
  const rule =
    '{"names":["a b"],"action":"SCMP_ACT_LOG","args":[{"index":0,"op":"SCMP_CMP_EQ","value":18446744073709551615}]}';
  const profile = `{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[${rule}]}`;
  const services = { web: { security_opt: ["seccomp:./filter.json"] } };
  const local = (text: string) => ({ local: { "/shop/filter.json": file(text) } });
  const result = convert(services, local(profile.replaceAll(",", ",\n  ")));
  expect(dockerOptionsOf(result).seccomp).toBe(profile);
  expect(containerOf(result).securityContext).toEqual({ seccompProfile: { type: "Unconfined" } });
  expect(refusals(services)).toContain("/shop/filter.json: there is no such file");
  expect(refusals(services, local("{"))).toContain("is not JSON");
  expect(refusals(services, local(profile.replace("ACT_LOG", "ACT_NOTIFY")))).toContain("syscalls[0].action");
});

test("a secret from a variable has its owner and mode, in a volume of its own", () => {
  const secrets = [5, 6].map((uid) => ({ source: "key", target: `/${uid}`, uid: String(uid), mode: "0400" }));
  const result = convert(
    { web: { secrets } },
    { top: { secrets: { key: { environment: "KEY" } } }, variables: { KEY: "a" } },
  );
  expect(dockerOptionsOf(result).mounts).toEqual({ "/5": { uid: 5, gid: 0 }, "/6": { uid: 6, gid: 0 } });
  expect(podOf(result).spec.volumes?.map(({ projected }) => projected?.sources?.[0]?.secret?.items?.[0]?.mode)).toEqual(
    [0o400, 0o400],
  );
});

test("the options of a volume's driver apply, or are refused", () => {
  const web = { volumes: [volume("store")] };
  const inMemory = ofDriver({ type: "tmpfs", device: "tmpfs", o: "size=1m,uid=7,nosuid" });
  const result = convert({ web }, inMemory);
  expect(dockerOptionsOf(result)).toMatchObject(atData({ uid: 7, flags: ["nosuid"] }));
  expect(podOf(result).spec.volumes).toMatchObject([{ emptyDir: { sizeLimit: "1048576" } }]);
  expect(refusals({ web, other: web }, inMemory)).toContain("a tmpfs cannot be shared");
  const share = (more: string) => ofDriver({ type: "nfs", device: ":/media", o: `addr=nas,${more}` });
  expect(refusals({ web }, share("nfsvers=4,nolock,soft"))).toBe("");
  expect(refusals({ web }, share("sec=krb5p"))).toContain("the option sec is not supported");
});

test("a domain name and the parts of a GPU's driver reach the container", () => {
  const result = convert({
    web: { hostname: "mail", domainname: "example.org", ...gpu({ capabilities: ["gpu", "video"] }) },
  });
  expect(podOf(result).spec.hostnameOverride).toBe("mail.example.org");
  expect(secretValue(result, containerOf(result).envFrom?.[0]?.secretRef?.name, "NVIDIA_DRIVER_CAPABILITIES")).toBe(
    "video",
  );
});

test("a host name that has its domain already stays as it is", () => {
  const web = { hostname: "mail.example.org" };
  expect(podOf(convert({ web: { ...web, domainname: "example.org" } }))).toEqual(podOf(convert({ web })));
});

test("services behind a VPN and outside of it may start after each other", () => {
  const behindVpn = { network_mode: "service:vpn" };
  const library = { depends_on: { downloads: {} } };
  const result = convert({
    vpn: {},
    downloads: behindVpn,
    library,
    search: { ...behindVpn, depends_on: { library: {} } },
  });
  expect(podOf(result, "vpn").metadata?.annotations?.[startAfterAnnotation] ?? "").not.toContain("library");
  expect(warningsOf(result)).toContain("search starts in the pod of vpn, for which library waits");
});

test("a service waits also in a shared pod, and for an optional dependency", () => {
  const healthy = { condition: "service_healthy" };
  const app = { network_mode: "service:vpn", depends_on: { vpn: healthy, db: { ...healthy, required: false } } };
  const { annotations = {} } = podOf(convert({ app, vpn: {}, db: {} }), "vpn").metadata ?? {};
  expect(JSON.parse(annotations[startAfterAnnotation] ?? "")).toEqual([
    { name: "db", condition: "healthy", optional: true },
  ]);
  expect(Object.values(annotations).join()).toContain('"startsAfterHealthy":["vpn"]');
  expect(refusals({ app, vpn: {}, db: { depends_on: { vpn: {} } } })).toContain("for which db waits");
});

test.each([
  [{ pids_limit: 1.5 }, "pids_limit"],
  [{ memswap_limit: "1024" }, "memswap_limit"],
  [{ cgroup_parent: "a.slice" }, "cgroup_parent"],
  [{ cgroup: "host" }, "cgroup"],
  [{ cpu_rt_runtime: 5 }, "cpu_rt_runtime"],
  [{ storage_opt: { size: "1G" } }, "storage_opt"],
  [{ blkio_config: { weight: 10 } }, "blkio_config.weight"],
  [{ uts: "host" }, "uts"],
  [{ mac_address: "02:00:00:00:00:01" }, "mac_address"],
  [{ logging: { driver: "syslog" } }, "logging.driver"],
  [{ external_links: ["db_1:db"] }, "external_links"],
  [{ security_opt: ["systempaths=unconfined"] }, "security_opt"],
  [{ device_cgroup_rules: ["c 189:* rmw"] }, "device_cgroup_rules"],
  [{ ...device("rw"), device_cgroup_rules: ["b 8:* r"] }, "device_cgroup_rules"],
  [{ devices: [{ source: "/dev/sdb", target: "r" }] }, "devices[0]"],
  [{ tmpfs: ["/run:nr_inodes=5"] }, "tmpfs"],
  [gpu({ device_ids: ["1"] }), "deploy.resources.reservations.devices[0].device_ids"],
  [{ networks: { a: { ipv4_address: "10.5.0.2" } }, environment: { A: "10.5.0.2:53" } }, "networks.a.ipv4_address"],
])("%j is refused", (web, key) => {
  expect(refusals({ web })).toContain(`services.web.${key}: `);
});

test("a network's option that shuts something out is refused, and an address that nothing uses is not", () => {
  const withOption = (name: string, value: string) => ({
    top: { networks: { default: { driver_opts: { [`com.docker.network.${name}`]: value } } } },
  });
  expect(refusals({ web: {} }, withOption("bridge.host_binding_ipv4", "127.0.0.1"))).toContain(
    "host_binding_ipv4=127.0.0.1",
  );
  expect(refusals({ web: {} }, withOption("bridge.enable_icc", "false"))).toContain("enable_icc=false");
  expect(refusals({ web: {} }, withOption("driver.mtu", "1400"))).toBe("");
  const web = {
    networks: { a: { ipv4_address: "10.5.0.2" } },
    environment: { A: "10.5.0.20" },
    logging: { options: { a: "1" } },
  };
  expect(refusals({ web })).toBe("");
});

test("a name server that a service would not get is refused, unless it answers as any other does", () => {
  expect(refusals({ web: { dns: ["192.0.2.53"] }, db: {} })).toContain("192.0.2.53 would not be asked");
  expect(refusals({ web: { dns: ["1.1.1.1", "2001:4860:4860::8888"] }, db: {} })).toBe("");
});

test("a path in a command that is advised is quoted", () => {
  const result = convert(
    { web: { volumes: [bind("/shop/it's; here", "/etc/nginx/a.conf")] } },
    { local: { "/shop/it's; here": file("a") } },
  );
  expect(warningsOf(result)).toContain(String.raw`--volume './it'\''s; here':content=import`);
});

test("a name server is either refused or warned of, and the refusal says to remove it", () => {
  expect(() => convert({ web: { dns: ["9.9.9.9"] }, db: {} })).toThrow(expect.objectContaining({ warnings: [] }));
  expect(refusals({ web: { dns: ["9.9.9.9"] }, db: {} })).toMatch(/Remove dns\..*"forward \. 9\.9\.9\.9"/);
  expect(warningsOf(convert({ web: { dns: ["9.9.9.10"] }, db: {} }))).toContain("dns: has no effect");
});

test("logs for the journal stay in the node's files, and those that must not be stored are refused", () => {
  expect(warningsOf(convert({ web: { logging: { driver: "journald" } } }))).toContain("not in its journal");
  expect(refusals({ web: { logging: { driver: "none" } } })).toContain("remove logging");
});

test("the first GPU is any one, unless a node has several", () => {
  const web = gpu({ device_ids: ["0"] });
  const withGpus = (count: string) => {
    const nodes = [{ ...node("a", "192.0.2.1/24"), status: { capacity: { "nvidia.com/gpu": count } } }];
    return { cluster: { claims: [], access: { records: [], live: [], nodes } } };
  };
  expect(podOf(convert({ web }, withGpus("1")))).toEqual(podOf(convert({ web: gpu({ count: 1 }) })));
  expect(refusals({ web }, withGpus("2"))).toContain("replace this with count: 1");
});

test("the refusal of a group's name says how to find its number", () => {
  expect(refusals({ web: { group_add: ["render", "44"] } })).toMatch(/^[^\n]*getent group render$/);
});
