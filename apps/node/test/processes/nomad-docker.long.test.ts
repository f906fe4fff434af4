import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { testImage, whyNoContainers } from "@revoada/harness/machines";
import { expect, test } from "vitest";
import { addresses, ContainerCluster } from "./container-cluster.ts";
import { solo } from "./daemons.ts";
import { watchLogs } from "./logs.ts";

const obstacle = whyNoContainers() ?? (spawnSync("nomad", ["-help"]).error && "needs the nomad command");
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the docker driver of the Nomad face ${obstacle}\n`);

const jobFile = `
variable "word" {}
job "web" {
  update { min_healthy_time = "1s" }
  group "g" {
    network {
      port "http" {
        static = 8081
        to     = 80
      }
    }
    service {
      provider = "nomad"
      port     = "http"
      check {
        type     = "http"
        path     = "/"
        interval = "5s"
        timeout  = "5s"
      }
    }
    task "t" {
      driver       = "docker"
      kill_timeout = "1s"
      config {
        image    = "${testImage}"
        command  = "sh"
        args     = ["-c", "hostname; exec httpd -f -p $NOMAD_PORT_http -h /www"]
        hostname = "web-\${NOMAD_ALLOC_INDEX}"
        ports    = ["http"]
        volumes  = ["local/site:/www:ro"]
      }
      template {
        data        = var.word
        destination = "local/site/index.html"
      }
    }
  }
}`;

test.skipIf(obstacle !== undefined)(
  "the nomad command runs and updates a container, over TLS and with a token",
  async () => {
    await using cluster = new ContainerCluster();
    watchLogs(() => cluster.nodeLogs());
    await cluster.router.powerOn();
    await cluster.router.run("ip", "link", "add", "hub", "up", "type", "bridge");
    await cluster.boot("a");
    writeFileSync(join(cluster.directory, "resolv.conf"), "");
    await cluster.up("a", ...solo, "--face", "nomad?listen=0.0.0.0:4646");
    await cluster.ready("a");

    const face = join(cluster.a.dataDirectory, "faces/nomad");
    const file = join(cluster.directory, "web.nomad.hcl");
    const environment = [
      "CHECKPOINT_DISABLE=1",
      `NOMAD_ADDR=https://${addresses.a}:4646`,
      `NOMAD_CACERT=${face}/ca.pem`,
      `NOMAD_TOKEN=${readFileSync(`${face}/bootstrap-token`, "utf8").trim()}`,
    ];
    const nomad = (...words: string[]) => cluster.a.run("env", ...environment, "nomad", ...words);
    writeFileSync(file, jobFile);
    await nomad("acl", "bootstrap", `${face}/bootstrap-token`);
    for (const word of ["one", "two"]) {
      await nomad("job", "run", "-var", `word=${word}`, file);
      expect(await cluster.a.run("timeout", "10", "busybox", "wget", "-qO-", `${addresses.a}:8081`)).toBe(word);
    }
    expect(await nomad("service", "info", "web-g")).toContain(`${addresses.a}:8081`);
    expect(await nomad("alloc", "logs", "-job", "web")).toBe("web-0\n");
    expect(await nomad("alloc", "exec", "-i=false", "-job", "web", "cat", "/local/site/index.html")).toBe("two");
  },
);
