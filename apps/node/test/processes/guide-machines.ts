/** The machines of the guides, with the packages of the working tree in `/mnt`. */
import { GuestMachines, type ImageRecipe } from "@revoada/harness/machines";
import { copyPackages } from "./packages.ts";

export {
  homeWiring,
  routerAddress,
  typeInto as type,
  whyNoGuestMachines as whyNoGuideMachines,
  type Wiring,
} from "@revoada/harness/machines";

/** Building the package downloads Node. This has the one that was built from the Node of the tests. */
const npm = `#!/bin/sh -e
  [ "$*" = "run package -- --arch x64 --format deb" ]
  mkdir release; cp /mnt/revoada_*.deb release`;

export class GuideMachines extends GuestMachines {
  override async start(...recipes: readonly ImageRecipe[]): Promise<void> {
    await Promise.all([copyPackages(this.shared), super.start(...recipes)]);
    await this.workstation.run(`echo '${npm}' >/usr/local/bin/npm; chmod +x /usr/local/bin/npm`);
  }
}
