import { PodRuntimeError, type RunSpec, type RuntimeStorage, type StockedImage } from "@revoada/fabric";

/** Digests repeat one digit, the image's version. */
const digestOf = (version: number): string => `@sha256:${String(version).repeat(64)}`;

/** A registry that all machines pull from. */
export class VirtualRegistry {
  readonly tags: Map<string, number> = new Map();
  readonly unreachableFrom: Set<string> = new Set();
  readonly deletedVersions: Set<number> = new Set();
  /** The architectures of the versions that do not have all. */
  readonly platforms: Map<number, readonly string[]> = new Map();
  /** These are pulled whatever they were built for, as by containerd. */
  readonly versionsWithoutIndex: Set<number> = new Set();
  password: string | undefined;
  /** Each start, as `CONTAINER VERSION`. */
  readonly starts: string[] = [];
}

/** The images of one machine. They outlast its reboots. */
export class VirtualImages {
  /** Versions by tag, and by tag with digest. */
  readonly held: Map<string, number> = new Map();
  availableBytes = 50e9;
  /** Its own, and those of its emulators. */
  readonly architectures: Set<string>;
  kept: readonly string[] = [];
  readonly storage: RuntimeStorage;
  readonly #node: string;
  readonly #registry: VirtualRegistry;

  constructor(node: string, registry: VirtualRegistry, architecture: string) {
    this.architectures = new Set([architecture]);
    this.#node = node;
    this.#registry = registry;
    this.storage = {
      directory: "/",
      layers: async () => [],
      reclaim: async () => undefined,
      images: async () => Array.from(this.held.keys(), (name) => ({ names: [name], sizeBytes: 1 })),
      stock: {
        space: async () => ({ capacityBytes: 100e9, availableBytes: this.availableBytes }),
        has: async ({ image, pinnedDigest = "" }) => this.held.has(image + pinnedDigest),
        fetch: async (wanted) => {
          const version = this.#obtain(wanted);
          if (wanted.checksPlatform || wanted.pinnedDigest) this.#check(version);
        },
        keep: (images) => void (this.kept = images.map(({ image }) => image)),
      },
    };
  }

  start({ name, image = "", container }: RunSpec): { image: string; imageId: string } {
    const version = this.#obtain({ ...container, image });
    this.#registry.starts.push(`${name} ${version}`);
    return { image, imageId: image.replace(/:.*/, "") + digestOf(version) };
  }

  #check(version: number): void {
    if (this.#registry.platforms.get(version)?.some((one) => this.architectures.has(one)) === false)
      throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", "the image is not built for this machine's architecture");
  }

  #obtain({ image, pinnedDigest = "", pullPolicy, credentials = [] }: Omit<StockedImage, "namespace">): number {
    const present = this.held.get(image + pinnedDigest);
    if (present !== undefined && (pinnedDigest || pullPolicy !== "Always")) return present;
    const { tags, unreachableFrom, password } = this.#registry;
    if (unreachableFrom.has(this.#node)) throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", "unreachable");
    if (credentials[0]?.password !== password) throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", "denied");
    const version = pinnedDigest ? Number(pinnedDigest.at(-1)) : tags.get(image);
    if (version === undefined) throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", "no such image");
    if (this.#registry.deletedVersions.has(version))
      throw new PodRuntimeError("RUNTIME_IMAGE_NOT_FOUND", "registry.test has no such image");
    if (!this.#registry.versionsWithoutIndex.has(version)) this.#check(version);
    this.held.set(image + pinnedDigest, version).set(image + digestOf(version), version);
    return version;
  }
}
