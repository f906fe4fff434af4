/** What Docker Compose has and `revoada compose` lacks, with what to do instead. */
import type { Refusals } from "../command.ts";

const build =
  "nodes build no images. Build it with Docker, and push it to a registry or load it with revoada image import";
const ports = "a new container gets no ports or names. Add --detach, and reach it with kubectl port-forward";
const plain = "leave it out: the output is plain text, with progress on standard error";

export const otherCommands: Refusals = {
  attach: "use revoada compose logs -f SERVICE, or revoada compose exec SERVICE sh",
  bridge: "revoada compose convert prints the Kubernetes objects",
  build,
  commit: `copy what has changed with revoada compose cp. Otherwise ${build}`,
  config: "use docker compose config, which needs no daemon. revoada compose convert prints the Kubernetes objects",
  create: "use revoada compose up --no-start",
  events: "use kubectl -n PROJECT get events --watch, or revoada incidents",
  images: "revoada compose ps shows the image of each service",
  kill: "use revoada compose stop. To send a signal: revoada compose exec SERVICE kill -HUP 1",
  pause: "use revoada compose stop",
  port: "revoada compose ps shows the address and the ports",
  publish: "use docker compose publish",
  push: "use docker compose push, or load the image with revoada image import",
  rm: "use revoada compose down SERVICE. revoada compose up --force-recreate SERVICE replaces a container",
  scale: "use revoada compose up --scale SERVICE=NUMBER, or set scale in the file",
  stats: "use kubectl -n PROJECT top pods",
  top: "use revoada compose exec SERVICE ps",
  unpause: "use revoada compose start",
  version: "use revoada version",
  volumes: "revoada volume ls lists the claims, which hold a project's volumes",
  wait: "revoada compose run SERVICE exits with the code of its container, and up waits for a service with x-revoada.one-shot",
  watch: "run revoada compose up after an edit, or copy files with revoada compose cp",
};

/** Compose takes these before any command. */
export const otherFlags: Refusals = {
  "--all-resources": "leave it out: what no service uses has no effect",
  "--ansi": plain,
  "--compatibility": "leave it out: the limits and replicas under deploy always apply",
  "--dry-run": "only revoada compose up --dry-run and rollback --dry-run have it",
  "--parallel": "leave it out: four images are pulled at a time",
  "--progress": plain,
};

export const otherFlagsOfDown: Refusals = {
  ...otherFlags,
  "--rmi": "leave it out: nodes delete unused images when they need the room",
};

export const otherFlagsOfUp: Refusals = {
  ...otherFlags,
  "--abort-on-container-exit": "use revoada compose run SERVICE",
  "--abort-on-container-failure": "use revoada compose run SERVICE",
  "--exit-code-from": "use revoada compose run SERVICE",
  "--watch": otherCommands["watch"] ?? "",
};

export const otherFlagsOfExec: Refusals = {
  ...otherFlags,
  "--no-TTY": "write -T",
  "--privileged": "a command has the rights of its container. Set privileged: true in the file, or use --user root",
};

export const otherFlagsOfRun: Refusals = {
  ...otherFlags,
  "--build": build,
  "--no-TTY": "write -T",
  "--publish": ports,
  "-p": `${ports}. A project's name goes before run`,
  "--quiet-build": build,
  "--service-ports": ports,
  "-P": ports,
  "--use-aliases": ports,
};

export const otherFlagsOfCopy: Refusals = {
  ...otherFlags,
  "--all": "containers of run share the service's volumes. For their other files, use kubectl cp",
};
