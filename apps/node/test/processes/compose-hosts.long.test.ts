import { join } from "node:path";
import { eventually, pathOf, program } from "@revoada/harness";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";
import { Pebble, pebblePrograms } from "./pebble.ts";
import { buildTraefikImage } from "./traefik-image.ts";

const missing = ["traefik", ...pebblePrograms].find((name) => pathOf(name) === "");
if (missing !== undefined) process.stderr.write(`SKIPPED: moving a host between projects needs ${missing}\n`);

const host = "shop.example.org";

describe.skipIf(obstacle !== undefined || missing !== undefined)("the hosts of Compose projects", () => {
  // Traefik needs the API on more than loopback.
  sharesComposeMachine(program, "kubernetes?listen=0.0.0.0:6443");

  /** A project that answers with its name. `users` have the role edit in its namespace. */
  async function app(name: string, ...users: readonly string[]) {
    const { sh, write } = project(name);
    write({ web: server(`mkdir /www; echo ${name} >/www/index.html; httpd -h /www`, { expose: [80] }) });
    const flags = users.map((user) => `--user ${user}`).join(" ");
    await sh(`k create namespace ${name}; k create rolebinding users --clusterrole edit ${flags}`);
    return sh;
  }

  test("a host moves between the projects of its owner without a new certificate, and a stranger cannot take it", async () => {
    const [blue, green, theirs] = await Promise.all([
      app("blue", "anna", "bert"),
      app("green", "anna"),
      app("theirs", "carl"),
    ]);
    const pebble = await Pebble.start(machine, "127.0.0.1", "127.0.0.1");
    const archive = join(machine.directory, "traefik.tar");
    buildTraefikImage(archive, await blue("revoada manifest traefik"));
    await machine.importImage(archive);
    await blue(`revoada manifest traefik | revoada apply -f -
      kubectl --kubeconfig ~/admin -n traefik rollout status daemonset/traefik --timeout 60s
      revoada https enable ${[...pebble.flags, ...pebble.dnsFlags].join(" ")}
      for user in anna bert carl; do revoada kubeconfig --user $user >~/$user; done`);
    const as = (user: string) => `KUBECONFIG=~/${user} revoada compose`;
    const curl = `curl -fsS --cacert ${pebble.rootFile} --resolve ${host}:443:192.0.2.11 https://${host}`;
    const visitorGets = (name: string) => eventually(async () => expect(await blue(curl)).toBe(`${name}\n`));

    await blue(`revoada compose up --host web=${host}`);
    await visitorGets("blue");
    expect(await green(`${as("anna")} up --host web=${host}`, 2)).toContain(
      "revoada compose -p blue up --host web=none",
    );
    await blue("revoada compose -p blue down");
    expect(await theirs(`${as("carl")} up --host web=${host}`, 2)).toContain("belongs to the namespace blue");
    expect(await green(`${as("anna")} up --dry-run --host web=${host}`)).toContain("move from the project blue");
    expect(await green(`${as("anna")} up --host web=${host}`)).toContain("has moved here from the project blue");
    await visitorGets("green");

    // The settings of blue still have the host.
    expect(await blue("revoada compose up", 2)).toContain("is served by the Ingress green/web");
    expect(await blue(`${as("bert")} up`, 2)).toContain("belongs to the namespace green");
    await green("revoada compose -p green up --host web=none");
    expect(await blue("revoada compose up")).toContain("has moved here from the project green");
    await visitorGets("blue");
    expect(pebble.log.match(/Issued certificate/g)).toHaveLength(1);
  });
});
