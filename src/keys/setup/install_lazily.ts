// Installs keys when the first one starts, so that a program without keys does not load them.

import { setKeyFeaturesLoader } from "../../actors/node/features.ts";

setKeyFeaturesLoader(() => import("./install.ts"));
