/** A running program's variables cannot change, so one that was given the node's address starts again when the node has another. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Logger, PodNetwork } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import type { Container } from "../../types/container.ts";

/** Volume names have no dot. */
const fileName = "addresses.json";

/** The node's address, if a variable of the container has it. */
function givenTo({ env = [] }: Container, network: PodNetwork | undefined): string | undefined {
  if (network === undefined) return undefined;
  const { address, hostAddress = address } = network;
  const fields = address === hostAddress ? /^status\.(host|pod)IPs?$/ : /^status\.hostIPs?$/;
  return env.some(({ valueFrom }) => fields.test(valueFrom?.fieldRef?.fieldPath ?? "")) ? hostAddress : undefined;
}

/** The node's address at the start of each container of a pod that reads it. */
export class GivenAddresses {
  readonly #directory: string;
  readonly #logger: Logger;
  #addresses: Map<string, string> | undefined;

  constructor(directory: string, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
  }

  /** Call before the container starts. */
  record(container: Container, network: PodNetwork | undefined): void {
    const address = givenTo(container, network);
    if (address === undefined || this.#read().get(container.name) === address) return;
    const addresses = this.#read().set(container.name, address);
    try {
      mkdirSync(this.#directory, { recursive: true });
      replaceFile(join(this.#directory, fileName), JSON.stringify(Object.fromEntries(addresses)));
    } catch (error) {
      // A full disk must not keep the container from starting.
      this.#logger.warn("failed to record the address of a container", { container: container.name, error });
    }
  }

  /** True if the running container has a former address. One that an earlier release has started is taken to have the present one. */
  isOutdated(container: Container, network: PodNetwork | undefined): boolean {
    const address = givenTo(container, network);
    if (address === undefined) return false;
    if (!this.#read().has(container.name)) this.record(container, network);
    return this.#read().get(container.name) !== address;
  }

  #read(): Map<string, string> {
    const path = join(this.#directory, fileName);
    return (this.#addresses ??= new Map(Object.entries(readJsonFile<Record<string, string>>(path) ?? {})));
  }
}
