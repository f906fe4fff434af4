import type { HclFunction } from "../scope.ts";
import { collectionFunctions } from "./collections.ts";
import { encodingFunctions } from "./encodings.ts";
import { formatFunctions } from "./format.ts";
import { networkFunctions } from "./networks.ts";
import { numberFunctions } from "./numbers.ts";
import { stringFunctions } from "./strings.ts";
import { timeFunctions } from "./time.ts";

/** The functions of Nomad job files that need no file system, randomness or cryptography. */
export const standardFunctions: Readonly<Record<string, HclFunction>> = {
  ...collectionFunctions,
  ...encodingFunctions,
  ...formatFunctions,
  ...networkFunctions,
  ...numberFunctions,
  ...stringFunctions,
  ...timeFunctions,
};
