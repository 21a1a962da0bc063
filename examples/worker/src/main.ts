import { startBilling } from './billing.js';

const billing = await startBilling(process.env.REDIS_URL ?? 'redis://localhost:6379', console.error);
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void billing.stop());
