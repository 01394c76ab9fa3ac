/** Set the variable to test new seeds. By default every run uses the same seeds, so that results are reproducible. */
export const firstSeed: string = process.env['SIMULATION_FIRST_SEED'] ?? '1';
