/** An app moves from the Docker of the guest's Debian to Revoada on the same machine, where they share containerd and the firewall. */
import { describe, expect, test } from "vitest";
import { whyNoGuideMachines } from "./guide-machines.ts";
import { sharesLoneGuest } from "./lone-guest.ts";

const serve = ["sh", "-c", "trap exit TERM; httpd -f -p 8080 -h /data & wait"];
const project = {
  services: {
    web: { image: "busybox:1.37", restart: "unless-stopped", command: serve, volumes: ["files:/data"] },
    client: { image: "busybox:1.37", restart: "unless-stopped" },
  },
  volumes: { files: {} },
};
const visit = "exec -T client timeout 5 wget -qO- http://web:8080";

describe.skipIf(whyNoGuideMachines("docker-compose") !== undefined)("beside the system's Docker", () => {
  const { type } = sharesLoneGuest();
  const startOfBystander = () => type("docker inspect --format '{{.State.Running}} {{.State.StartedAt}}' bystander");

  test("init leaves Docker's containers running, and up takes over the data of a stopped project", async () => {
    await type(`apt update; DEBIAN_FRONTEND=noninteractive apt install -y docker.io /mnt/revoada_*.deb
      ln -s /mnt/docker-compose /usr/local/bin; docker load --input /mnt/busybox.tar
      docker run --detach --name bystander busybox:1.37
      mkdir notes; cd notes; echo '${JSON.stringify(project)}' >compose.yaml
      docker-compose up --detach; docker-compose exec -T web sh -c 'echo from Docker >/data/index.html'`);
    expect(await type(`docker-compose ${visit}`)).toBe("from Docker\n");
    const before = await startOfBystander();
    await type(`ctr --namespace k8s.io images import /mnt/sandbox-0.tar
      revoada init --strategy solo; docker save busybox:1.37 >saved.tar; revoada image import saved.tar
      docker-compose stop; revoada compose up`);
    expect(await type(`revoada compose ${visit}`)).toBe("from Docker\n");
    expect(await startOfBystander()).toBe(before);
  });

  test("the services still reach each other after a restart of Docker", async () => {
    await type("systemctl restart docker");
    await expect.poll(() => type(`revoada compose ${visit}`)).toBe("from Docker\n");
    expect(await type("revoada doctor")).toMatch(/^ok +firewall/m);
  });
});
