/**
 * Which images a pod runs, and which nodes have them. Not covered by semver.
 *
 * To bring workloads back as they were, save `imagesOfWorkloads` with them, and have `keepImages` keep the bytes. Later, give `imageNeeds` to
 * `fetchImages` (or to `describePulls`, in a dry run), and write each object through `withRestoredImages`.
 *
 * @packageDocumentation
 */
export {
  currentTagsAnnotation,
  fullImageName,
  type ImagePin,
  type ImagePins,
  pinsAnnotation,
  pinsOf,
  withPins,
} from "./contract/image-pins.ts";
export { type ImageRequest, takesImageRequests } from "./contract/image-requests.ts";
export { restoredDigestsOf, restoredImagesAnnotation, type RestoredPin } from "./contract/restored-images.ts";
export { architectureOf, hasPinnedImages, type MissingImage, missingImages } from "./core/images/availability.ts";
export { describeImage, describePulls, type ImageNeed, imageNeeds, type Surroundings } from "./core/images/needs.ts";
export { foreignImage, isArchitectureRefusal, refusedRequests, uncheckedImage } from "./core/images/platforms.ts";
export {
  imageSourceKinds,
  imagesOfWorkloads,
  restoredHandover,
  withRestoredImages,
  type WorkloadImages,
} from "./core/images/workload-images.ts";
export { type FetchedImages, fetchImages, type FetchOrder, type ImageHost } from "./images/fetch-images.ts";
export { keepImages } from "./images/keep-images.ts";
