import type { FlagSpec } from "../command.ts";

/** For the commands that pull images. */
export const storeLoginFlag: FlagSpec = {
  name: "store-login",
  summary: "if a pull needs your docker login, store it in the cluster without asking",
};
