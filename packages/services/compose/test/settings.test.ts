import { expect, test } from "vitest";
import { after, bind, convert, refusals, volume, warningsOf } from "./projects.ts";

const app = { web: { expose: ["80"], volumes: [volume("media")] } };

test("a later run without flags gives the same objects, and none removes a flag", () => {
  const first = convert(app, {
    flags: { host: ["web=a.org", "web:81=b.org"], size: "1Gi", maxLoss: "1m", node: ["attic"] },
  });
  expect(convert(app, { cluster: after(first) }).objects).toEqual(first.objects);
  expect(convert(app, { cluster: after(first), flags: { host: ["web=none"] } }).urls).toEqual([]);
});

test("the check of a service is an annotation of its Ingress, from the file or a kept flag", () => {
  const checkOf = ({ objects }: ReturnType<typeof convert>) =>
    objects.find(({ kind }) => kind === "Ingress")?.metadata.annotations?.["apps.revoada.dev/check"];
  const host = ["web=a.org"];
  const outline = { services: { web: { "x-revoada": { check: "off" } } } };
  expect(checkOf(convert(app, { outline, flags: { host } }))).toBe("off");
  for (const text of ["web=/health?full=1", "/health?full=1"]) {
    const cluster = after(convert(app, { flags: { host, check: [text] } }));
    expect(checkOf(convert(app, { cluster }))).toBe("/health?full=1");
    expect(checkOf(convert(app, { cluster, flags: { check: ["web=none"] } }))).toBeUndefined();
  }
  for (const text of ["web=health", "web=/a b", "web=/a#b"])
    expect(refusals(app, { flags: { host, check: [text] } })).toContain("--check: expected a path");
  expect(refusals({ ...app, db: {} }, { flags: { check: ["/health"] } })).toContain("expected SERVICE=PATH");
  expect(warningsOf(convert(app, { outline }))).toContain("has no effect without a host");
});

test("a kept flag wins over the file, and says so", () => {
  const outline = { services: { web: { "x-revoada": { host: "a.org" } } } };
  expect(convert(app, { outline }).urls).toEqual(["https://a.org"]);
  const result = convert(app, { outline, cluster: after(convert(app, { flags: { host: ["web=b.org"] } })) });
  expect(result.urls).toEqual(["https://b.org"]);
  expect(warningsOf(result)).toContain("services.web.host is b.org");
});

test("the record of version 1 is read, and none of a later release", () => {
  const cluster = after(convert(app));
  const holding = (data: object) => ({ cluster: { ...cluster, record: { ...cluster.record, data } } });
  const data = {
    version: "1",
    flags: '{"services.web.host":"a.org:80"}',
    places: '{"media":"claim data/volumes/media"}',
  };
  expect(convert(app, holding(data)).urls).toEqual(["https://a.org"]);
  expect(refusals(app, holding({ ...data, version: "9" }))).toContain("has version 9");
  expect(refusals(app, holding({ ...data, places: "[" }))).toContain("places is damaged");
});

test("all problems are refused at once, each by its key or flag", () => {
  const services = {
    app: { image: undefined, build: { context: "." }, healthcheck: { jitter: "1s" }, "x-other": 1 },
    web: { volumes: [bind("/var/run/docker.sock", "/s", { "x-revoada": {} })], tty: "maybe", use_api_socket: true },
  };
  const flags = { host: ["wbe=a.org"], size: "20GB", maxLoss: "5s", address: "home", volume: ["media"] };
  const lines = refusals(services, { flags, top: { tasks: { a: 1 }, "x-revoada": { max_loss: "1m" } } });
  expect(
    lines
      .split("\n")
      .map((line) => line.replace(/: .*/, ""))
      .toSorted(),
  ).toEqual([
    "--address",
    "--host",
    "--max-loss",
    "--size",
    "--volume",
    "services.app.build",
    "services.app.healthcheck.jitter",
    "services.web.tty",
    "services.web.use_api_socket",
    "services.web.volumes.0.x-revoada",
    "services.web.volumes[0]",
    "tasks",
    "x-revoada.max_loss",
  ]);
  expect(lines).toContain("did you mean max-loss?");
});

test("keys without an effect are named at every level", () => {
  const web = {
    logging: { options: { "max-size": "1m" } },
    networks: { lan: { ipv4_address: "192.0.2.2" } },
    deploy: { placement: {} },
  };
  const { warnings } = convert({ web }, { top: { networks: { lan: { ipam: { driver: "default" } } } } });
  expect(warnings.map(({ path }) => path).toSorted()).toEqual([
    "networks.lan.ipam",
    "services.web.logging.options",
    "services.web.networks.lan.ipv4_address",
  ]);
});

test("a near miss of x-revoada is refused, and other extensions are not", () => {
  for (const key of ["x-revoda", "x-Revoada", "x-rveoada", "x-evoada"]) {
    const typo = { [key]: { allow: ["lan"] } };
    expect(refusals({ web: typo })).toContain(`services.web.${key}: did you mean x-revoada?`);
    expect(refusals({ web: {} }, { top: typo })).toContain(`${key}: did you mean x-revoada?`);
  }
  expect(refusals({ web: { "x-revoda": { logn: [] } } })).toContain("did you mean x-revoada?");
  const top = { "x-reload": { restart: "always", volumes: [] }, "x-revoada-defaults": { allow: ["lan"] } };
  expect(refusals({ web: { environment: { "x-revoda": "1" } } }, { top })).toBe("");
});
