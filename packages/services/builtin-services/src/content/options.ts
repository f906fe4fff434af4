import type { CoreContext } from "@revoada/host/internal/service";

/** Options of `content()`. */
export interface ContentOptions {
  /** Where the image registry listens, each as `host:port`. */
  readonly registry?: readonly string[] | undefined;
  /** The registries that it mirrors, each as `HOST` or `HOST=URL`. */
  readonly mirrors?: readonly string[] | undefined;
  /** Default: 20 GiB. */
  readonly quotaBytes?: number | undefined;
  readonly uploadBytesPerSecond?: number | undefined;
}

export interface ContentServiceOptions extends CoreContext {
  readonly config: ContentOptions;
  /** The directory of the content store. */
  readonly directory: string;
}
