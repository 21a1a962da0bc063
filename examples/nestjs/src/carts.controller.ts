import { InjectQueue } from '@nestjs/bullmq';
import { Controller, Get, Logger, Param, Put, UseInterceptors } from '@nestjs/common';
import { Queue } from 'bullmq';
import { RedisService } from './redis.module';
import { UnavailableInterceptor } from './unavailable.interceptor';

@Controller('carts/:user')
@UseInterceptors(UnavailableInterceptor)
export class CartsController {
  constructor(
    private readonly redis: RedisService,
    @InjectQueue('reminders') private readonly queue: Queue,
  ) {
    queue.on('error', (error) => Logger.warn(error.message, CartsController.name));
  }

  @Put(':item')
  async put(@Param('user') user: string, @Param('item') item: string) {
    await this.redis.set(`cart:${user}`, item, 'EX', 300);
    await this.queue.add('remind', { user, item }, { delay: 60_000 });
  }

  @Get()
  async get(@Param('user') user: string) {
    return { item: await this.redis.get(`cart:${user}`) };
  }

  @Get('reminders')
  reminders(@Param('user') user: string) {
    return this.redis.smembers(`reminders:${user}`);
  }
}
