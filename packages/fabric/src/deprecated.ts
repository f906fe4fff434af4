// Names that the root exported before they got entry points of their own. TypeScript reads the tag only on a single name.

// Import these from `@revoada/fabric/util`.
export {
  /** @deprecated */ allocateBytes, /** @deprecated */ copyBytes, /** @deprecated */ decodeUtf8,
  /** @deprecated */ encodeUtf8, /** @deprecated */ FieldReader, /** @deprecated */ HintFeed,
  /** @deprecated */ mapAsync, /** @deprecated */ onAbort, /** @deprecated */ pacedChunks,
  /** @deprecated */ RepeatedLines, /** @deprecated */ type RepeatedLinesOptions,
  /** @deprecated */ reusableAbortController, /** @deprecated */ SerialMap, /** @deprecated */ viewBytes,
  /** @deprecated */ writeAscii,
} from "./util/index.ts";

// Import these from `@revoada/fabric/cbor`.
export {
  /** @deprecated */ beginsWithByteOrderMark, /** @deprecated */ decodeCbor, /** @deprecated */ decodeCborInPlace,
  /** @deprecated */ encodeCbor,
} from "./cbor/index.ts";

// Import these from `@revoada/fabric/formation`.
export {
  /** @deprecated */ afterBlock, /** @deprecated */ afterSeal, /** @deprecated */ allowCommand,
  /** @deprecated */ type AllowedCommand, /** @deprecated */ applyFormationCommand, /** @deprecated */ applyTransition,
  /** @deprecated */ type ChainRuleState, /** @deprecated */ configurationOf, /** @deprecated */ dealsRolesOrSeats,
  /** @deprecated */ type FormationStep, /** @deprecated */ genesisFormation, /** @deprecated */ genesisRuleState,
  /** @deprecated */ hasFollowed, /** @deprecated */ isRecovery, /** @deprecated */ maxDeclarationBytes,
  /** @deprecated */ maxOperators, /** @deprecated */ maxSwitchMs, /** @deprecated */ maxTransitionsPerCommand,
  /** @deprecated */ mayVote, /** @deprecated */ needsApproval, /** @deprecated */ replicasOf,
  /** @deprecated */ sameReplicas, /** @deprecated */ type SealingVoters,
} from "./formation/index.ts";

// Import these from `@revoada/fabric/objects`.
export {
  /** @deprecated */ findResourceRef, /** @deprecated */ formatResourceRef, /** @deprecated */ matchesSelector,
  /** @deprecated */ maxNameLength, /** @deprecated */ nextMatchingKey, /** @deprecated */ objectCatalog,
  /** @deprecated */ type ObjectCodec, /** @deprecated */ parseObjectValue, /** @deprecated */ parseResourceRef,
  /** @deprecated */ parseResourceSelector, /** @deprecated */ privateCatalog, /** @deprecated */ privateKey,
  /** @deprecated */ resourceKey, /** @deprecated */ resourceKeyMatcher, /** @deprecated */ resourcePrefixes,
  /** @deprecated */ resourceRange, /** @deprecated */ resourceRefOfKey, /** @deprecated */ updateObject,
} from "./objects/index.ts";
