import { mirroredFilesTests } from './mirrored-files.ts';
import { releasedBuilds } from './packed-build.ts';

// older-builds.long.test.ts has the other builds.
mirroredFilesTests(releasedBuilds().slice(-1));
