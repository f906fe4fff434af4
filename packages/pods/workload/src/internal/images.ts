/** For Revoada's own packages: which nodes need which images. It loads parts of the scheduler. Any release may change it. */
export { describeImage, describePulls, type ImageNeed, imageNeeds } from "../core/images/needs.ts";
export {
  imagesOfWorkloads,
  restoredHandover,
  withRestoredImages,
  type WorkloadImages,
} from "../core/images/workload-images.ts";
export { fetchImages } from "../images/fetch-images.ts";
