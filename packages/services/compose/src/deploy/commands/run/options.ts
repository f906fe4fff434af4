import type { CommandStream } from "../../api/client.ts";
import type { DeployOptions } from "../../deployment/options.ts";

/** The flags of `revoada compose run`. */
export interface RunOptions extends Pick<DeployOptions, "adopts" | "flags" | "noDeps" | "pull" | "removesOrphans"> {
  readonly service: string;
  /** In place of the service's. */
  readonly command?: readonly string[] | undefined;
  /** In place of the service's and the image's, whose commands then do not apply either. An empty one removes them. */
  readonly entrypoint?: readonly string[] | undefined;
  /** Of the pod. Default: `SERVICE-run-` and random digits. */
  readonly name?: string | undefined;
  readonly user?: string | undefined;
  readonly directory?: string | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** Docker's labels, which are annotations of the pod. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly addedCapabilities?: readonly string[] | undefined;
  readonly droppedCapabilities?: readonly string[] | undefined;
  readonly tty?: boolean | undefined;
  /** Removes the pod once it has ended. */
  readonly removes?: boolean | undefined;
  /** Serves the container's streams until their `exit` frame, whose code means nothing. Without it, the container runs in the background. */
  readonly attach?: ((stream: CommandStream) => Promise<unknown>) | undefined;
}
