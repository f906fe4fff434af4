import { type ServiceKey, serviceKey } from "@revoada/fabric";
import type { Prediction } from "./prediction.ts";

/** Which machines die. Without either field, each live machine is lost by itself. */
export interface Question {
  /** Names of nodes that die together. */
  readonly nodes?: readonly string[] | undefined;
  /** Zones whose nodes die with them. */
  readonly zones?: readonly string[] | undefined;
}

/** Predictions about the cluster of a node. */
export interface WhatIf {
  /**
   * Copies the state and predicts in a thread that ends afterwards. Nothing is cached, and nothing changes. Needs a quorum and a node with full rights.
   * Rejects with `FABRIC_INVALID_VALUE` for an unknown node or zone.
   */
  ask(question?: Question, options?: { readonly signal?: AbortSignal }): Promise<readonly Prediction[]>;
}

/** The key under which the service offers {@link WhatIf}. */
export const whatIfKey: ServiceKey<WhatIf> = serviceKey("revoada.what-if");
