import type { Translation } from "@revoada/compose";
import { expect, test } from "vitest";
import { shippingLimits } from "../src/limits.ts";
import {
  after,
  allOf,
  bind,
  containerOf,
  convert,
  directory,
  dockerOptionsOf,
  file,
  find,
  podOf,
  refusals,
  shippedTo,
  volume,
  warningsOf,
} from "./projects.ts";

const readOnly = { read_only: true };
const app = { web: { volumes: [volume("media")] }, db: { volumes: [volume("rows")] } };
const withBind = { web: { volumes: [bind("/shop/data")] } };
const local = { "/shop/data": directory({ "app.db": file("rows") }) };
const subPathsOf = (translation: Translation) => containerOf(translation).volumeMounts?.map(({ subPath }) => subPath);

test("all kinds of data share one standby claim, at paths that must never change", () => {
  const volumes = [
    volume("media", "/a"),
    volume("old", "/b", { volume: { nocopy: true, subpath: "x" } }),
    volume("", "/c/d"),
    bind("/shop/data/", "/e"),
    bind("/shop/data/sub", "/f", readOnly),
    bind("/data", "/g"),
  ];
  const result = convert(
    { web: { volumes } },
    {
      top: { volumes: { media: { name: "shop_media" }, old: { name: "media" } } },
      outline: { services: { web: { volumes: [bind("../data", "/g")] } } },
      flags: { maxLoss: "1m", size: "20Gi" },
    },
  );
  expect(subPathsOf(result)).toEqual([
    "volumes/media",
    "named/media/x",
    "unnamed/web%2Fc%2Fd",
    "binds/data",
    "binds/data/sub",
    "binds-up-1/data",
  ]);
  expect(podOf(result).spec.volumes).toMatchObject([{ persistentVolumeClaim: { claimName: "data" } }]);
  expect(dockerOptionsOf(result)).toMatchObject({
    fill: ["/a", "/c/d"],
    anonymousVolumes: { subPath: "anonymous/web" },
  });
  expect(after(result).claims).toMatchObject([{ spec: { storageClassName: "compose" } }]);
  expect(result.warnings).toEqual([]);
});

test("services without volumes move with the data, unless they have replicas or a node", () => {
  const services = { ...app, proxy: {}, worker: { scale: 2 } };
  const first = convert(services);
  expect(podOf(first, "proxy").spec.volumes).toEqual(podOf(first).spec.volumes);
  expect(podOf(first, "worker").spec.volumes).toBeUndefined();
  const moved = convert(services, { cluster: after(first), flags: { node: ["proxy=attic"] } });
  expect(podOf(moved, "proxy").spec.volumes).toBeUndefined();
  expect(warningsOf(moved)).toContain("services.proxy: no longer runs beside the claim");
});

test("two instances never write to one volume", () => {
  const result = convert({ web: { ...app.web, deploy: { update_config: { order: "start-first" } } } });
  expect(podOf(result).metadata?.annotations).toMatchObject({ "revoada.dev/singleton": "true" });
  expect(find(result, "Deployment", "web")).toHaveProperty("spec.strategy", { type: "RollingUpdate" });
  expect(refusals({ web: { ...app.web, scale: 2 } })).toContain("2 replicas would write to media");
});

test.each([
  ["the project's", (size: string) => ({ storageClass: "fast", size })],
  ["a volume's", (size: string) => ({ volume: ["media:storage-class=fast", `media:size=${size}`] })],
])("%s size in a named class can be taken back as far as its claim has not grown", (_, flagsWith) => {
  const { record, claims } = after(convert({ web: app.web }, { flags: flagsWith("200Ti") }));
  const cluster = { record, claims: claims.map((claim) => ({ ...claim, status: { capacity: { storage: "1Gi" } } })) };
  const requestAfter = (size: string) => after(convert({ web: app.web }, { cluster, flags: flagsWith(size) })).claims;
  expect(requestAfter("2Gi")).toMatchObject([{ spec: { resources: { requests: { storage: "2Gi" } } } }]);
  for (const size of ["1Gi", "none"])
    expect(requestAfter(size)).toMatchObject([{ spec: { resources: { requests: { storage: "1Gi" } } } }]);
  expect(refusals({ web: app.web }, { cluster, flags: flagsWith("100Mi") })).toContain(
    "has 1Gi, and its class fast cannot shrink",
  );
  expect(warningsOf(convert({ web: app.web }, { cluster }))).toContain("has not grown to 200Ti");
});

test.each(["size=1Ti", "nfs=nas:/media"])("setting or removing %s leaves data behind only with consent", (setting) => {
  const flags = { volume: [`media:${setting}`] };
  const withoutWeb = convert({ db: app.db }, { cluster: after(convert(app)) });
  const cluster = after(withoutWeb);
  expect(refusals(app, { cluster, flags })).toContain("its data is in claim data/volumes/media");
  const moved = convert(app, { cluster, flags: { ...flags, abandon: ["media"] } });
  expect(podOf(moved).spec.volumes).not.toEqual(podOf(moved, "db").spec.volumes);
  const back = { volume: [`media:${setting.replace(/=.*/, "=none")}`] };
  if (setting.startsWith("nfs"))
    expect(refusals(app, { cluster: after(moved), flags: back })).toContain("--abandon media");
  else expect(podOf(convert(app, { cluster: after(moved), flags: back }))).toEqual(podOf(moved));
  const returned = convert(app, { cluster: after(moved), flags: { ...back, abandon: ["media"] } });
  expect(podOf(returned).spec.volumes).toEqual(podOf(returned, "db").spec.volumes);
});

test("a pod with two standby claims is refused", () => {
  const web = { volumes: [volume("media"), volume("rows", "/rows")] };
  expect(refusals({ web }, { flags: { maxLoss: "1m", volume: ["media:max-loss=5m"] } })).toContain(
    "would not fail over together",
  );
});

test("an external volume is never replaced by an empty one, and Docker's NFS volumes are mounted", () => {
  const top = {
    volumes: {
      rows: { external: true, name: "rows" },
      media: { driver_opts: { type: "nfs", o: "addr=nas,rw", device: ":/media" } },
    },
  };
  expect(refusals(app, { top, cluster: { claims: [] } })).toContain("the claim shop/rows does not exist");
  expect(podOf(convert(app, { top })).spec.volumes).toMatchObject([{ nfs: { server: "nas", path: "/media" } }]);
});

test("local data is imported once, and again if its claim is gone", () => {
  const first = convert(withBind, { local });
  expect(first.imports).toEqual([
    { volume: "./data", source: "/shop/data", claim: "data", subPath: "binds/data", service: "web" },
  ]);
  expect(convert(withBind, { local, cluster: after(first) }).imports).toEqual([]);
  expect(convert(withBind, { local, cluster: { ...after(first), claims: [] } }).imports).toEqual(first.imports);
  expect(convert(withBind, { local: { "/shop/data": { type: "unread", reason: "denied" } } }).imports).toEqual(
    first.imports,
  );
  expect(convert(withBind, { local, flags: { volume: ["./data/:content=empty"] } }).imports).toEqual([]);
  expect(refusals(withBind, { local, flags: { volume: ["./data:nfs=nas:/data"] } })).toContain("has local files");
});

test("data stays data, and shipped files cannot go missing", () => {
  const reading = { web: { volumes: [bind("/shop/data", "/data", readOnly)] } };
  const cluster = after(convert(withBind));
  expect(subPathsOf(convert(reading, { local, cluster }))).toEqual(["binds/data"]);
  expect(refusals(reading, { local, cluster, flags: { volume: ["./data:content=ship"] } })).toContain("--abandon");
  expect(refusals(reading, { cluster: after(convert(reading, { local })) })).toContain("/shop/data does not exist");
});

test("a part of earlier data is not replaced by an empty directory elsewhere", () => {
  const cluster = after(convert(withBind));
  const part = { web: { volumes: [bind("/shop/data/sub")] } };
  expect(subPathsOf(convert(part, { cluster }))).toEqual(["binds/data/sub"]);
  expect(refusals(part, { cluster, flags: { volume: ["./data/sub:size=1Gi"] } })).toContain(
    "claim data/binds/data/sub",
  );
});

test("shipped files keep their bytes and executable bits, and have room for nested mounts", () => {
  const volumes = [
    bind("/shop/init.sh", "/init.sh"),
    bind("/shop/site", "/site", readOnly),
    volume("media", "/site/media"),
  ];
  const site = directory({ "a b/logo.png": file("\0\xff"), key: file("k", 0o600) });
  const result = convert(
    { web: { volumes } },
    { local: { "/shop/init.sh": file("a\r\n", 0o700, 1000), "/shop/site": site } },
  );
  expect(shippedTo(result)).toEqual({
    "/init.sh": [0o755, "a\r\n"],
    "/site/a b/logo.png": [0o644, "\0\xff"],
    "/site/key": [0o600, "k"],
    "/site/media/.keep": [0o444, ""],
  });
  expect(warningsOf(result)).toContain("volume ./init.sh: is shipped read-only");
});

test("large directories take several Secrets, and a file beyond the limit is refused", () => {
  const ofSize = (bytes: number) => ({
    flags: { volume: ["./data:content=ship"] },
    local: { "/shop/data": directory({ a: file("a".repeat(bytes)), b: file("b") }) },
  });
  expect(allOf(convert(withBind, ofSize(shippingLimits.fileBytes)), "Secret")).toHaveLength(2);
  expect(refusals(withBind, ofSize(shippingLimits.fileBytes + 1))).toContain("larger than 700 KiB");
});

test("configs and secrets come from files, text and variables", () => {
  const web = {
    configs: [{ source: "motd" }],
    secrets: [{ source: "key" }, { source: "pin", target: "p", mode: "0400" }],
  };
  const top = {
    configs: { motd: { content: "5$$" } },
    secrets: { key: { file: "/key" }, pin: { environment: "PIN" } },
  };
  const result = convert({ web }, { top, local: { "/key": file("k") }, variables: { PIN: "1$$" } });
  expect(shippedTo(result)).toEqual({
    "/motd": [0o444, "5$"],
    "/run/secrets/key": [0o644, "k"],
    "/run/secrets/p": [0o400, "1$$"],
  });
  expect(refusals({ web }, { top, cluster: { claims: [] } })).toMatch(/\/key does not exist\n.*PIN is not set/);
  expect(refusals({ web }, { top, cluster: { claims: [] }, untouched: ["web"] })).toBe("");
});

test("an absolute path ties all services of the claim to one machine for good, and a system path does not", () => {
  const services = { ...app, web: { volumes: [volume("media"), bind("/srv/films", "/films")] } };
  expect(refusals(services, { cluster: { claims: [] } })).toContain("--node web=NODE");
  const cluster = {
    ...after(convert(services, { cluster: { claims: [], defaultNode: "attic" } })),
    defaultNode: "shed",
  };
  expect(podOf(convert(services, { cluster }), "db").spec.nodeSelector).toEqual({ "kubernetes.io/hostname": "attic" });
  expect(refusals(services, { cluster, flags: { node: ["shed"] } })).toContain("its data is in node attic:/srv/films");
  expect(
    podOf(convert({ db: app.db, web: { volumes: [bind("/etc/localtime")] } }, { cluster })).spec.nodeSelector,
  ).toBeUndefined();
});

test("the directory behind a named volume must exist on its node", () => {
  const top = { volumes: { media: { driver_opts: { type: "none", o: "bind", device: "/shop/media" } } } };
  expect(podOf(convert(app, { top })).spec.volumes).toMatchObject([
    { hostPath: { path: "/shop/media", type: "Directory" } },
  ]);
});

test("a writable file keeps its copy until the local one changes, and never returns to an earlier copy", () => {
  const services = { db: app.db, web: { volumes: [bind("/shop/app.ini", "/app.ini")] } };
  const up = (text: string, last?: Translation, abandon: readonly string[] = []) =>
    convert(services, {
      local: { "/shop/app.ini": file(text) },
      cluster: last ? after(last) : { claims: [] },
      flags: { abandon },
    });
  const first = up("a");
  const [subPath] = subPathsOf(first) ?? [];
  expect(first.imports).toMatchObject([{ subPath, isCopy: true }]);
  expect(containerOf(first).volumeMounts?.[0]?.readOnly).toBeUndefined();
  expect(up("a", first)).toMatchObject({ objects: first.objects, imports: first.imports });
  const edited = up("b", first);
  expect(edited.imports).toMatchObject([{ replaces: { subPath } }]);
  expect(podOf(edited, "db")).toEqual(podOf(first, "db"));
  const abandoned = up("a", first, ["./app.ini"]);
  expect(abandoned.imports[0]).not.toHaveProperty("replaces");
  for (const later of [edited, abandoned, up("a", edited)]) expect(subPathsOf(later)).not.toEqual([subPath]);
  expect(refusals(services, { cluster: after(first) })).toContain("/shop/app.ini does not exist");
});

test("Pi-hole's dnsmasq.d is data", () => {
  expect(convert({ web: { volumes: [bind("/shop/data", "/etc/dnsmasq.d")] } }, { local }).imports).toHaveLength(1);
});

test("a renamed data directory starts empty only with consent", () => {
  const cluster = after(convert(withBind));
  const renamed = { web: { volumes: [bind("/shop/storage")] } };
  expect(refusals(renamed, { cluster })).toContain("would not follow to the new volume ./storage");
  expect(refusals(renamed, { cluster, flags: { abandon: ["./data"] } })).toBe("");
  expect(refusals({ ...withBind, db: app.db }, { cluster })).toBe("");
});

test("an external volume named data does not get the project's whole claim", () => {
  const options = { top: { volumes: { data: { external: true } } }, cluster: after(convert(app)) };
  expect(refusals({ ...app, tool: { volumes: [volume("data")] } }, options)).toContain("holds other volumes");
});

test("an empty directory is imported once, for its owner", () => {
  const empty = { "/shop/data": directory({}) };
  const first = convert(withBind, { local: empty, cluster: { claims: [] } });
  expect(first.imports).toMatchObject([{ volume: "./data" }]);
  expect(convert(withBind, { local: empty, cluster: after(first) }).imports).toEqual([]);
});

test.each([
  [bind("/shop/.\\data"), ".\\data is a Windows path"],
  [bind("C:/apps/data"), "C:/apps/data is a Windows path"],
  [volume("", "d:/data"), "a longer name"],
])("%j does not become an empty volume", (mount, message) => {
  expect(refusals({ web: { volumes: [mount] } })).toContain(message);
});

test("a max-loss that rules out a failover after a power cut gets a warning", () => {
  const warnings = (maxLoss: string) => warningsOf(convert(app, { cluster: undefined, flags: { maxLoss } }));
  expect(warnings("30s")).toContain("power cut, which needs 43s");
  expect(warnings("43s")).not.toContain("power cut");
});
