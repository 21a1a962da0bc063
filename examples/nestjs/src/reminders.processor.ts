import { OnWorkerEvent, Processor, WorkerHost } from '@nestjs/bullmq';
import { Logger } from '@nestjs/common';
import type { Job } from 'bullmq';
import { RedisService } from './redis.module';

@Processor('reminders')
export class RemindersProcessor extends WorkerHost {
  constructor(private readonly redis: RedisService) {
    super();
  }

  async process({ data }: Job<{ user: string; item: string }>) {
    await this.redis.sadd(`reminders:${data.user}`, `Your ${data.item} is waiting.`);
  }

  @OnWorkerEvent('error')
  onError(error: Error) {
    Logger.warn(error.message, RemindersProcessor.name);
  }
}
