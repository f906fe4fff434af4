import type { User } from "@revoada/workload/internal/controller";
import type { Json } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import type { Payer } from "./metered.ts";
import type { ProjectFence } from "./project-fence.ts";

/** The target and user of a write. */
export interface WriteTarget extends Payer {
  readonly kind: Kind;
  readonly namespace: string;
  readonly name: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  readonly user: User;
  readonly signal: AbortSignal;
  readonly warn: (text: string) => void;
  /** Adds an annotation to the request's audit event. */
  readonly annotate?: (key: string, value: string) => void;
  /** The fields of the request's options, for admission. */
  readonly options?: Json;
  /** The operation on a Compose project that must still have its lease at the commit. */
  readonly fence?: ProjectFence | undefined;
  /** True if the name was made of `generateName`. */
  readonly isNameGenerated?: boolean;
  /** True if a controller needs this write to bring a webhook back or to report its outage. The webhook then cannot refuse it by being down. */
  readonly ignoresOutage?: (webhook: unknown) => Promise<boolean>;
}
