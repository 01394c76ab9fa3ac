/** The one module that readers and writers of YAML load on demand, so that a bundle has a single file for it. */
export { yamlTreesOf } from './structured/yaml-tree.ts';
export { writeYaml } from './yaml.ts';
